package dev.trivet.files.queue;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.extents.ExtentGarbageCollector;
import dev.trivet.journal.NamedExtents;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalOperations;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.log.Command;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.objects.ObjectQueries;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The uploaded extents, under the real rules of the sweeper and the layout's fence. Each copy may
 * be the last, so an extent counts as lost once any node has unlinked it.
 */
final class ModelExtents {
  private static final long OUTAGE_MILLIS = 2 * 3_600_000;

  /** The bits of an id from before the layout, in partition 0. */
  private static final long NO_EPOCH = 0x12_3456_789aL;

  private final JournalModel model;
  private final Map<ExtentId, Long> beganMillis = new TreeMap<>();
  private final Set<ExtentId> unlinked = new TreeSet<>();

  /** The last epoch in which an extent's entry was sent to a holder. */
  private final Map<ExtentId, Long> sentIn = new TreeMap<>();

  private long layoutEpoch;

  ModelExtents(JournalModel model) {
    this.model = model;
  }

  WriteExtentResponse upload() {
    ExtentId id = new ExtentId(layoutEpoch == 0 ? NO_EPOCH : layoutEpoch, beganMillis.size());
    beganMillis.put(id, model.head().millis);
    return WriteExtentResponse.newBuilder()
        .setExtent(Extent.newBuilder().setId(id.toByteString()).setSizeBytes(256))
        .setUploadBeganMillis(model.head().millis)
        .build();
  }

  void noteSent(JournalAppend append) {
    try {
      for (ByteString entry : append.getEntriesList()) {
        NamedExtents.slices(JournalOperations.parseFrom(entry).getOperationsList())
            .forEach(slice -> sentIn.put(idOf(slice), append.getEpoch()));
      }
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  boolean areStored(List<Slice> slices) {
    return slices.stream().map(ModelExtents::idOf).noneMatch(unlinked::contains);
  }

  private static ExtentId idOf(Slice slice) {
    return ExtentId.of(slice.getExtent().getExtentId());
  }

  void addSteps(List<Step> steps) {
    steps.add(
        new Step(
            Event.OUTAGE,
            "the cluster",
            "is down for two hours",
            () -> model.commit(ModelCommands.TAKE_LEADERSHIP, OUTAGE_MILLIS)));
    if (layoutEpoch == 0) {
      steps.add(new Step(Event.MOVE, "the leader", "begins a move", this::beginMove));
    } else {
      steps.add(
          new Step(
              Event.FENCE,
              "the leader",
              "fences the move",
              () -> commit(LayoutCommand.newBuilder().setFenceEpoch(layoutEpoch))));
    }
  }

  void addSweep(List<Step> steps, ModelNode node) {
    if (!beganMillis.isEmpty()) {
      steps.add(new Step(Event.SWEEP, node.name, "sweeps orphans", () -> sweep(node)));
    }
  }

  /** The node takes ages from its own store, and looks for references after a read barrier. */
  private void sweep(ModelNode node) {
    long expiredBefore = node.view().read(ExtentGarbageCollector::uploadsExpiredBefore);
    beganMillis.forEach((id, began) -> {
      if (began < expiredBefore && !isReferenced(id)) {
        unlinked.add(id);
      }
    });
  }

  private void beginMove() {
    LayoutCommand.Builder command = LayoutCommand.newBuilder();
    for (int id = 1; id <= Layout.COPIES; id++) {
      command.getCreateBuilder().addMembersBuilder().setName("n" + id).setMemberId(id);
    }
    commit(command);
    command.clear().getUpdateMemberBuilder().setName("n4").setMemberId(4);
    commit(command);
    command.clear().getBeginMovesBuilder().addMovesBuilder().setOutgoing("n1").setIncoming("n4");
    commit(command);
    layoutEpoch = model.head().read(Layout::epochIn);
  }

  private void commit(LayoutCommand.Builder command) {
    Invariant.QUORUM_MAKES_PROGRESS.require(
        !model.commit(Command.newBuilder().setLayout(command).build()).hasRefusal(),
        "a change of the layout is rejected");
  }

  private boolean isReferenced(ExtentId id) {
    return model.head().read(rows -> ObjectQueries.extent(rows, id) != null);
  }

  void check() {
    Invariant.NAMED_EXTENT_IS_KEPT.require(
        unlinked.stream().noneMatch(this::isReferenced), "a file has an unlinked extent");
    JournalRecord journal = model.head().unclosed();
    sentIn.forEach((id, epoch) -> {
      if (journal != null && journal.getEpoch() == epoch && !isReferenced(id)) {
        Invariant.NAMED_EXTENT_IS_KEPT.require(
            !unlinked.contains(id), "an entry's extent is unlinked");
        Invariant.NAMED_EXTENT_IS_KEPT.require(
            model.head().read(rows -> Layout.accepts(rows, id)), "an entry's extent is fenced");
      }
    });
  }

  void describe(List<Object> state) {
    Collections.addAll(state, beganMillis, unlinked, sentIn);
  }
}

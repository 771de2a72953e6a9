package dev.trivet.chaos.schedule.mounts;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.schedule.Run;
import dev.trivet.errors.ErrorCode;
import dev.trivet.journal.AppliedJournals;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.Leadership;
import dev.trivet.state.Applied;
import dev.trivet.state.StateMachine;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.watch.MountSignals;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The real state machine with a log that commits at once, and extents in a map. Except as a {@link
 * CommandLog}, it must be called inside {@link Run#atomically}.
 */
final class MemoryNode implements CommandLog {
  private static final Path CHECKPOINT = Path.of("copy");

  /** The first half of an extent id that names no layout. */
  private static final long NO_EPOCH = 0x12_3456_789aL;

  final Store store;
  final StateMachine state;
  final MountSignals signals = new MountSignals();

  private final MemoryDisk disk;
  private final Map<ByteString, ByteString> extents;
  private long term = 1;
  private long skippedMillis;
  private boolean isDeposed;

  MemoryNode() {
    this(new MemoryDisk(), new HashMap<>());
  }

  private MemoryNode(MemoryDisk disk, Map<ByteString, ByteString> extents) {
    this(disk, disk.open(), extents);
  }

  private MemoryNode(MemoryDisk disk, Store store, Map<ByteString, ByteString> extents) {
    this.disk = disk;
    this.store = store;
    this.extents = extents;
    this.state = new StateMachine(store, _ -> true);
  }

  /** A node with the same rows, to see what would happen without changing this one. */
  MemoryNode copy() {
    store.flush();
    MemoryDisk other = new MemoryDisk();
    other.receive(CHECKPOINT, disk.flushed());
    Store rows = other.open();
    rows.replaceWith(CHECKPOINT);
    MemoryNode copy = new MemoryNode(other, rows, extents);
    copy.term = term;
    copy.skippedMillis = skippedMillis;
    return copy;
  }

  /** Returns the leader of the next term. This node still believes that it leads. */
  synchronized MemoryNode depose() {
    MemoryNode next = copy();
    isDeposed = true;
    next.term++;
    next.accept(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
    return next;
  }

  boolean isDeposed() {
    return isDeposed;
  }

  /** Moves the log's time ahead of the mounts'. */
  void skip(long millis) {
    skippedMillis += millis;
  }

  synchronized Outcome apply(Command command) {
    if (isDeposed) {
      throw ErrorCode.NO_LEADER.exception();
    }
    Applied applied =
        state.apply(
            new LogPosition(term, appliedIndex() + 1),
            System.currentTimeMillis() + skippedMillis,
            List.of(command));
    for (Change change : applied.changes()) {
      if (change instanceof Change.MountsChanged(long volume)) {
        signals.changed(volume);
      }
    }
    return applied.outcomes().getFirst();
  }

  /** Throws a rejection. */
  Outcome accept(Command.Builder command) {
    Outcome outcome = apply(command.build());
    if (outcome.hasRefusal()) {
      throw ErrorCode.valueOf(outcome.getRefusal().getCode())
          .exception(outcome.getRefusal().getMessage());
    }
    return outcome;
  }

  <T> T read(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }

  List<JournalRecord> unclosedJournals() {
    return read(AppliedJournals::in).unclosed().values().stream()
        .sorted(Comparator.comparingLong(JournalRecord::getEpoch))
        .toList();
  }

  WriteExtentResponse upload(List<ByteBuffer> content) {
    ByteString bytes =
        ByteString.copyFrom(
            content.stream().map(each -> ByteString.copyFrom(each.duplicate())).toList());
    ByteString id = new ExtentId(NO_EPOCH, extents.size()).toByteString();
    extents.put(id, bytes);
    return WriteExtentResponse.newBuilder()
        .setExtent(Extent.newBuilder().setId(id).setSizeBytes(bytes.size()))
        .setUploadBeganMillis(System.currentTimeMillis())
        .build();
  }

  /** The committed bytes of a file. */
  ByteBuffer content(long volume, long inode) {
    try (ReadView view = store.view()) {
      byte[] bytes = new byte[(int) VolumeQueries.attributes(view, volume, inode).getSizeBytes()];
      for (Slice slice :
          VolumeQueries.slices(view, volume, inode, 0, Long.MAX_VALUE, Integer.MAX_VALUE)) {
        bytesOf(slice).copyTo(bytes, (int) slice.getOffset());
      }
      return ByteBuffer.wrap(bytes);
    }
  }

  private ByteString bytesOf(Slice slice) {
    if (!slice.hasExtent()) {
      return slice.getInline();
    }
    int start = (int) slice.getExtent().getOffset();
    return requireNonNull(extents.get(slice.getExtent().getExtentId()))
        .substring(start, start + (int) slice.getLength());
  }

  @Override
  public CompletableFuture<Committed> propose(Command command) {
    return readBarrier()
        .thenApply(_ ->
            Run.atomically(() -> {
              Outcome outcome = apply(command);
              return new Committed(appliedIndex(), outcome);
            }));
  }

  @Override
  public CompletableFuture<Long> readBarrier() {
    return isDeposed
        ? CompletableFuture.failedFuture(ErrorCode.NO_LEADER.exception())
        : completedFuture(appliedIndex());
  }

  @Override
  public CompletableFuture<Long> confirmLeadership() {
    return readBarrier();
  }

  @Override
  public Leadership leadership() {
    return new Leadership(term, null, true);
  }

  @Override
  public long committedIndex() {
    return appliedIndex();
  }

  @Override
  public long appliedIndex() {
    return store.applied().index();
  }
}

package dev.trivet.api.volumes;

import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.journal.NamedExtents;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.journal.JournalCheckpoint;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.util.List;

/**
 * Rejects a mutation that refers to an extent that no node stores, or gives it a wrong size. Apply
 * cannot look at disks, and such an extent would be missing on every node while its file exists.
 *
 * <p>A retry of an applied mutation passes even if its extents were deleted since: either their
 * rows still exist, or the upload is so old that apply accepts nothing new from it.
 */
final class ExtentCheck {
  private final CommandLog log;
  private final Store store;
  private final NamedExtents extents;

  ExtentCheck(CommandLog log, Store store, ExtentStorage extents) {
    this.log = log;
    this.store = store;
    this.extents = new NamedExtents(store, extents::sizes);
  }

  static boolean mayBlock(MutateRequest request) {
    for (Operation operation : request.getOperationsList()) {
      for (Slice slice : operation.getWrite().getSlicesList()) {
        if (slice.hasExtent()) {
          return true;
        }
      }
    }
    return false;
  }

  /** Blocks if this node has no copy of a new extent. */
  void require(MutateRequest request, Caller caller) {
    List<Slice> slices = NamedExtents.slices(request.getOperationsList());
    if (slices.isEmpty()) {
      return;
    }
    try {
      extents.require(slices);
    } catch (TrivetException failure) {
      // This node may not have applied the first attempt yet.
      Calls.awaitBarrier(log.readBarrier());
      try (ReadView view = store.view()) {
        SessionRecord session = VolumeQueries.requireSession(view, request.getSessionId());
        caller.storage(view).requireWrite(session);
        long ageMillis =
            uploadCheckMillis(view, session.getVolumeId(), request.getCheckpoint())
                - request.getUploadBeganMillis();
        if (ageMillis <= ObjectCommands.MAX_UPLOAD_AGE_MILLIS
            && !NamedExtents.unknown(view, slices).isEmpty()) {
          throw failure;
        }
      }
    }
  }

  /** The time at which apply will measure the upload's age, or an earlier one. */
  private static long uploadCheckMillis(Rows rows, long volumeId, JournalCheckpoint checkpoint) {
    JournalRecord journal = Journals.unclosed(rows, volumeId, checkpoint.getEpoch());
    boolean mayContinue = journal != null && journal.getApplied() <= checkpoint.getAfter();

    return Journals.uploadCheckMillis(mayContinue ? journal : null, Counter.LOG_TIME.in(rows));
  }
}

package dev.trivet.cleaner;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.erasure.ErasureCommand;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.proto.log.MoveSlices;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.RecordDeadBytes;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.SliceMoves;
import dev.trivet.state.volumes.SliceScan.FileSlice;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies slices into a new extent, and proposes the cleaner's commands. Its methods block. */
final class SliceCopier {
  private static final Logger LOG = LoggerFactory.getLogger(SliceCopier.class);
  private static final long PROPOSAL_WAIT_SECONDS = 30;

  /** The errors of a command that is certain not to be in the log. */
  private static final Set<ErrorCode> NOT_APPENDED =
      EnumSet.of(ErrorCode.NOT_LEADER, ErrorCode.NO_LEADER, ErrorCode.TOO_MANY_REQUESTS);

  private final Store store;
  private final CommandLog log;
  private final ExtentStorage extents;
  private final AtomicLong movedBytes = new AtomicLong();

  SliceCopier(Store store, CommandLog log, ExtentStorage extents) {
    this.store = store;
    this.log = log;
    this.extents = extents;
  }

  /**
   * Moves slices into one new extent, in their order.
   *
   * @return null on success, or an extent that no node could read; nothing was moved then
   * @throws TrivetException if the extent could not be stored or the command failed
   */
  @Nullable ExtentId move(long volume, List<FileSlice> slices, Mode mode) {
    Set<ExtentId> sources = new HashSet<>();
    for (FileSlice each : slices) {
      if (each.slice().hasExtent()) {
        sources.add(extentOf(each.slice()));
      }
    }
    MoveSlices.Builder command = MoveSlices.newBuilder().setVolumeId(volume);
    long copiedBytes = 0;
    try (ExtentStorage.Hold _ = extents.hold(List.copyOf(sources))) {
      List<FileSlice> live = withoutGarbage(slices, sources);
      if (live.isEmpty()) {
        return null;
      }
      try (ExtentStorage.Upload upload =
          mode == Mode.SHORT_OF_SPACE ? extents.beginInReserve() : extents.beginPrompt()) {
        for (FileSlice each : live) {
          if (!copy(each.slice(), upload)) {
            return extentOf(each.slice());
          }
          copiedBytes += each.slice().getLength();
          command.addMoves(
              SliceMoves.moveOf(each.content(), each.slice()).toBuilder()
                  .setGeneration(each.generation()));
        }
        command.setExtentId(upload.finish().getId()).setUploadBeganMillis(upload.beganMillis());
      }
    }
    try {
      propose(Command.newBuilder().setMoveSlices(command).build());
    } catch (TrivetException e) {
      if (NOT_APPENDED.contains(e.code())) {
        extents.discard(List.of(ExtentId.of(command.getExtentId())));
      }
      throw e;
    }
    movedBytes.addAndGet(copiedBytes);
    return null;
  }

  /** Thread-safe. */
  long movedBytes() {
    return movedBytes.get();
  }

  void recordDeadBytes(long volume, long deadBytes, long snapshotBytes) {
    RecordDeadBytes.Builder command =
        RecordDeadBytes.newBuilder()
            .setVolumeId(volume)
            .setDeadBytes(deadBytes)
            .setSnapshotBytes(snapshotBytes);
    propose(Command.newBuilder().setRecordDeadBytes(command).build());
  }

  void recordErasure(ErasureCommand.Builder command) {
    propose(Command.newBuilder().setErasure(command).build());
  }

  static ExtentId extentOf(Slice slice) {
    return ExtentId.of(slice.getExtent().getExtentId());
  }

  /** An extent may have lost its last slice, and its file, since the slices were read. */
  private List<FileSlice> withoutGarbage(List<FileSlice> slices, Set<ExtentId> sources) {
    Set<ExtentId> garbage = new HashSet<>();
    try (ReadView view = store.view()) {
      for (ExtentId id : sources) {
        ExtentRecord record = ObjectQueries.extent(view, id);
        if (record == null || record.getReferences() == 0) {
          garbage.add(id);
        }
      }
    }
    return slices.stream()
        .filter(each -> each.slice().hasInline() || !garbage.contains(extentOf(each.slice())))
        .toList();
  }

  /** False if the slice's extent cannot be read. */
  private boolean copy(Slice slice, ExtentStorage.Upload upload) {
    if (slice.hasInline()) {
      upload.write(slice.getInline().asReadOnlyByteBuffer());
      return true;
    }
    try {
      extents.read(
          extentOf(slice),
          slice.getExtent().getOffset(),
          slice.getLength(),
          bytes -> upload.write(bytes.asReadOnlyByteBuffer()));
      return true;
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.EXTENT_UNAVAILABLE
          && e.code() != ErrorCode.DATA_LOST
          && e.code() != ErrorCode.INVALID_RANGE) {
        throw e;
      }
      LOG.info("the cleaner skips extent {}: {}", extentOf(slice), e.getMessage());
      return false;
    }
  }

  private void propose(Command command) {
    Outcome outcome;
    try {
      outcome = log.propose(command).get(PROPOSAL_WAIT_SECONDS, TimeUnit.SECONDS).outcome();
    } catch (ExecutionException | TimeoutException e) {
      throw e.getCause() instanceof TrivetException failure
          ? failure
          : ErrorCode.OUTCOME_UNKNOWN.exception("the cleaner's command got no response", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
    if (outcome.hasRefusal()) {
      throw ErrorCode.valueOf(outcome.getRefusal().getCode())
          .exception(outcome.getRefusal().getMessage());
    }
  }
}

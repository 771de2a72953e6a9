package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.MutateResult;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.sharing.OwnChange;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.volumes.sharing.ChangeRecorder;
import dev.trivet.state.volumes.sharing.MountTable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies the POSIX calls of one mount: all operations of a command or none.
 *
 * <p>Fencing: a command is rejected with {@code SESSION_EXPIRED} if its session is not its
 * volume's, or had expired when the entry was created. A late command of a lost mount therefore
 * cannot reach files that another mount works on.
 *
 * <p>A numbered command that arrives twice is applied once and gets the same response twice.
 * Rejections are recorded too; otherwise a retry could do what was reported to the caller as not
 * done.
 */
public final class Mutations {
  /** Operations in one command. */
  public static final int MAX_OPERATIONS = 256;

  private static final Outcome THROTTLED =
      EntryContext.reject(
          ErrorCode.TOO_MANY_REQUESTS, "another mount has not acknowledged earlier changes");

  /** The command did a step of the volume's deferred work, and can be repeated at once. */
  public static final Outcome UNFINISHED =
      EntryContext.reject(
          ErrorCode.TOO_MANY_REQUESTS, "a large change of the volume is still being finished");

  private Mutations() {}

  public static Outcome mutate(EntryContext context, MutateVolume command) {
    SessionRecord session;
    try {
      session = SessionCommands.requireLive(context, command.getSessionId());
    } catch (TrivetException rejection) {
      return reject(rejection);
    }
    if (command.getFinishInodesCount() > 0) {
      Outcome unfinished = workOffDeferred(context, session);
      return unfinished == null ? finished(context, session, command) : unfinished;
    }

    MountTable mounts =
        session.getIsShared() ? new MountTable(context, session.getVolumeId()) : null;
    Outcome outcome = applyOnce(context, session, mounts, command);
    if (mounts != null && !mounts.lapsedBeside(session.getSessionId()).isEmpty()) {
      SharedCompetitors.unblock(context, session);
    }
    return outcome;
  }

  private static Outcome applyOnce(
      EntryContext context,
      SessionRecord session,
      @Nullable MountTable mounts,
      MutateVolume command) {
    if (command.getSequence() == 0) {
      return isThrottled(mounts, command)
          ? THROTTLED
          : JournalCommands.mutate(context, session, mounts, command);
    }
    MutationOrder order = new MutationOrder(context, command);
    Outcome outcome = order.outOfTurn();
    if (outcome == null) {
      outcome =
          isThrottled(mounts, command)
              ? THROTTLED
              : JournalCommands.mutate(context, session, mounts, command);
      order.store(outcome);
    }
    return outcome;
  }

  /** Does a step of the volume's {@link DeferredWork}, if it has any. Null if none is left. */
  private static @Nullable Outcome workOffDeferred(EntryContext context, SessionRecord session) {
    if (!DeferredWork.isEnabled(context.rows())
        || VolumeGarbageCollector.firstDeferred(context.rows(), session.getVolumeId()) == 0) {
      return null;
    }

    context.savepoint();
    try {
      VolumeRecord volume = VolumeQueries.volumeOf(context.rows(), session);
      return DeferredWork.step(context, volume, DeferredWork.budget(context.rows()))
          ? null
          : UNFINISHED;
    } catch (TrivetException rejection) {
      // The volume is a clone that must be filled first.
      context.rollback();
      return reject(rejection);
    }
  }

  private static Outcome finished(
      EntryContext context, SessionRecord session, MutateVolume command) {
    VolumeWriter volume =
        new VolumeWriter(context, VolumeQueries.volumeOf(context.rows(), session));
    MutateResult.Builder result = MutateResult.newBuilder();
    for (long number : command.getFinishInodesList()) {
      InodeRecord.Builder inode = volume.find(number);
      if (inode != null) {
        result.addResults(VolumeWriter.result(inode));
      }
    }
    return Outcome.newBuilder().setMutate(result).build();
  }

  private static boolean isThrottled(@Nullable MountTable mounts, MutateVolume command) {
    return mounts != null
        && mounts.isBacklogFull()
        && !(mounts.mount(command.getSessionId()).getCanDelegate()
            && command.getOperationsList().stream().allMatch(Mutations::bypassesFeed));
  }

  private static boolean bypassesFeed(Operation operation) {
    return operation.hasReturnInodes()
        || (operation.getIsDelegated() && !operation.hasOfferInodes());
  }

  /**
   * @param mounts null unless the session is shared
   * @param uploadAgeMillis of the oldest extent that the command names
   */
  static Outcome apply(
      EntryContext context,
      SessionRecord session,
      @Nullable MountTable mounts,
      MutateVolume command,
      long uploadAgeMillis) {
    if (command.getOperationsCount() > MAX_OPERATIONS) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "a command has at most "
              + MAX_OPERATIONS
              + " operations, got "
              + command.getOperationsCount());
    }
    Outcome tooOld = rejectOldUpload(command, uploadAgeMillis);
    if (tooOld != null) {
      return tooOld;
    }
    Outcome unfinished = workOffDeferred(context, session);
    if (unfinished != null) {
      return unfinished;
    }

    VolumeRecord record = VolumeQueries.volume(context.rows(), session.getVolumeId());
    if (record == null) {
      throw new IllegalStateException(
          "session " + session.getSessionId() + " is of no volume: " + session.getVolumeId());
    }
    context.savepoint();
    try {
      ChangeRecorder recorder = null;
      if (mounts != null && !mounts.isAlone(session.getSessionId())) {
        mounts.requireNoOtherAlone(session.getSessionId());
        recorder = new ChangeRecorder(mounts, session.getSessionId());
      }
      VolumeWriter volume =
          VolumeWriter.bounded(context, record, DeferredWork.budget(context.rows()));
      volume.actFor(session.getSessionId(), recorder);
      MutateResult.Builder result = MutateResult.newBuilder();
      for (Operation operation : command.getOperationsList()) {
        volume.begin(operation);
        result.addResults(apply(volume, operation));
        if (operation.getIsAdmitted()) {
          result.setQuotaBytes(record.getQuotaBytes());
        }
      }
      volume.finish();
      result.addAllUnfinishedInodes(volume.unfinished());
      if (recorder != null) {
        if (FeatureLevel.in(context.rows()) >= FeatureLevel.LARGE_DATA) {
          recorder.recordWrites(command.getOperationsList());
        }
        List<Attributes> touched = volume.touched();
        if (FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_6) {
          recorder.recordTypes(touched);
        }
        OwnChange change = recorder.finish(touched);
        if (change != null) {
          result.setOwnChange(change);
        }
      }

      return Outcome.newBuilder().setMutate(result).build();
    } catch (TrivetException rejection) {
      context.rollback();
      return DelegationOperations.reject(context, session.getSessionId(), rejection);
    }
  }

  private static OperationResult apply(VolumeWriter volume, Operation operation) {
    return switch (operation.getKindCase()) {
      case MAKE_NODE -> NameOperations.make(volume, operation.getMakeNode());
      case UNLINK -> NameOperations.unlink(volume, operation.getUnlink());
      case REMOVE_DIRECTORY ->
          NameOperations.removeDirectory(volume, operation.getRemoveDirectory());
      case RENAME -> RenameOperation.rename(volume, operation.getRename());
      case LINK -> NameOperations.link(volume, operation.getLink());
      case SET_ATTRIBUTES -> FileOperations.setAttributes(volume, operation.getSetAttributes());
      case WRITE -> FileOperations.write(volume, operation.getWrite());
      case ALLOCATE -> RangeOperations.allocate(volume, operation.getAllocate());
      case PUNCH_HOLE -> RangeOperations.punchHole(volume, operation.getPunchHole());
      case COPY_RANGE -> RangeOperations.copy(volume, operation.getCopyRange());
      case SET_XATTR -> XattrOperations.set(volume, operation.getSetXattr());
      case RELEASE -> FileOperations.release(volume, operation.getRelease());
      case RESERVE_INODES -> NameOperations.reserveInodes(volume, operation.getReserveInodes());
      case OFFER_INODES, CLAIM_INODES, RETURN_INODES ->
          DelegationOperations.apply(volume, operation);
      case KIND_NOT_SET -> throw unknown(volume, operation);
    };
  }

  private static @Nullable Outcome rejectOldUpload(MutateVolume command, long ageMillis) {
    if (ageMillis <= ObjectCommands.MAX_UPLOAD_AGE_MILLIS || !namesExtents(command)) {
      return null;
    }
    return EntryContext.reject(
        ErrorCode.UPLOAD_EXPIRED,
        "the upload took "
            + ageMillis / 1000
            + " s to commit, allowed are "
            + ObjectCommands.MAX_UPLOAD_AGE_MILLIS / 1000);
  }

  static boolean namesExtents(MutateVolume command) {
    for (Operation operation : command.getOperationsList()) {
      for (Slice slice : operation.getWrite().getSlicesList()) {
        if (slice.hasExtent()) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * An empty operation is rejected by every version. An operation of a newer version stops the
   * node.
   */
  private static TrivetException unknown(VolumeWriter volume, Operation operation) {
    if (!operation.getUnknownFields().isEmpty()) {
      throw new IllegalStateException(
          "entry "
              + volume.context().position()
              + " holds an operation that this version does not know: start a newer version");
    }
    return ErrorCode.INVALID_ARGUMENT.exception("an operation says nothing");
  }

  static Outcome reject(TrivetException rejection) {
    String message = rejection.getMessage();
    return EntryContext.reject(
        rejection.code(), message == null ? rejection.code().text() : message);
  }
}

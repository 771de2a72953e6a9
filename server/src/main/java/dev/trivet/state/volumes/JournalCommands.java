package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.journal.ExtentTerms;
import dev.trivet.proto.journal.JournalCheckpoint;
import dev.trivet.proto.journal.JournalCommand;
import dev.trivet.proto.journal.JournalPosition;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.ReplayJournal;
import dev.trivet.proto.journal.SealJournal;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.volumes.sharing.Delegations;
import dev.trivet.state.volumes.sharing.MountTable;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Brings a journal's entries into the store: by its mount's checkpoints, or by the leader's replay.
 * Both must continue at {@code applied}, so each entry is applied once even if they race.
 */
public final class JournalCommands {
  private JournalCommands() {}

  /** Only a replay can be rejected, as a mutation with its operations would be. */
  public static Outcome apply(EntryContext context, JournalCommand command) {
    switch (command.getKindCase()) {
      case SEAL -> seal(context, command.getSeal());
      case SEAL_ALL -> Journals.sealAll(context);
      case REPLAY -> {
        return replay(context, command.getReplay());
      }
      case CLOSE -> close(context, command.getClose());
      case KIND_NOT_SET -> {}
    }
    return VolumeCommands.DONE;
  }

  /**
   * Applies a mount's mutation, and its checkpoint if it has one.
   *
   * @param mounts null unless the session is shared
   */
  static Outcome mutate(
      EntryContext context,
      SessionRecord session,
      @Nullable MountTable mounts,
      MutateVolume command) {
    JournalCheckpoint checkpoint = command.getCheckpoint();
    JournalRecord journal = null;
    if (checkpoint.getEpoch() != 0) {
      journal = Journals.find(context.rows(), session);
      if (journal == null || journal.getEpoch() != checkpoint.getEpoch()) {
        return EntryContext.reject(
            ErrorCode.INVALID_ARGUMENT, "the session has no journal of this epoch");
      }
      if (journal.getApplied() != checkpoint.getAfter()) {
        return command.getOperationsCount() == 0
            ? with(journal, Outcome.getDefaultInstance())
            : EntryContext.reject(
                ErrorCode.PRECONDITION_FAILED,
                "the journal is applied up to entry " + journal.getApplied());
      }
    } else {
      JournalRecord blocking = Journals.blocking(context.rows(), session);
      if (blocking != null) {
        // Another process has resumed the session, or the volume has got a second mount.
        Journals.pause(context, blocking);
        return Mutations.reject(Journals.waiting(session.getVolume()));
      }
    }
    if (checkpoint.getAfter() < 0 || checkpoint.getLast() < checkpoint.getAfter()) {
      return EntryContext.reject(ErrorCode.INVALID_ARGUMENT, "a checkpoint ends before it starts");
    }
    long uploadAgeMillis =
        Journals.uploadCheckMillis(journal, context.timeMillis()) - command.getUploadBeganMillis();
    Outcome outcome = Mutations.apply(context, session, mounts, command, uploadAgeMillis);
    if (outcome.hasRefusal()) {
      return outcome;
    }
    if (journal != null) {
      outcome =
          with(
              Journals.advance(
                  context,
                  withLayoutEpoch(context, journal),
                  checkpoint.getLast(),
                  checkpoint.getOpen()),
              outcome);
    }
    long id = session.getSessionId();
    if (checkpoint.getOpen()
        && (mounts == null || mounts.isAlone(id) || Delegations.mayOwn(mounts.row(), id))) {
      outcome =
          with(
              Journals.open(
                  context,
                  session,
                  command.getVoters(),
                  checkpoint.getLast(),
                  extentTerms(context),
                  mounts != null && mounts.mount(id).getCanDelegate()),
              outcome);
    }
    return outcome;
  }

  /** For a journal that is opened now. */
  private static @Nullable ExtentTerms extentTerms(EntryContext context) {
    if (FeatureLevel.in(context.rows()) < FeatureLevel.LARGE_DATA) {
      return null;
    }
    long layoutEpoch = Layout.epochIn(context.rows());
    return ExtentTerms.newBuilder()
        .setOpenedMillis(context.timeMillis())
        .setMaxUploadAgeMillis(ObjectCommands.MAX_UPLOAD_AGE_MILLIS)
        .setFirstLayoutEpoch(layoutEpoch)
        .setLastLayoutEpoch(layoutEpoch)
        .build();
  }

  /** Lets the mount tell the ids of new epochs from the random ids that predate the layout. */
  private static JournalRecord withLayoutEpoch(EntryContext context, JournalRecord journal) {
    if (!journal.hasExtentTerms()) {
      return journal;
    }
    JournalRecord.Builder changed = journal.toBuilder();
    changed.getExtentTermsBuilder().setLastLayoutEpoch(Layout.epochIn(context.rows()));
    return changed.build();
  }

  private static Outcome with(@Nullable JournalRecord journal, Outcome outcome) {
    return journal == null
        ? outcome
        : Outcome.newBuilder()
            .setMutate(outcome.getMutate().toBuilder().setJournal(journal))
            .build();
  }

  private static void seal(EntryContext context, SealJournal command) {
    JournalRecord journal =
        Journals.unclosed(context.rows(), command.getVolumeId(), command.getEpoch());
    if (journal != null) {
      Journals.seal(
          context, journal.toBuilder().setIsForced(journal.getIsForced() || command.getForce()));
    }
  }

  /** Checks neither the session's expiry nor its permissions: they must not undo an fsync. */
  private static Outcome replay(EntryContext context, ReplayJournal command) {
    JournalRecord journal = sealed(context, command.getPosition());
    if (journal == null || journal.getApplied() != command.getPosition().getApplied()) {
      return VolumeCommands.DONE;
    }
    MutateVolume.Builder operations = MutateVolume.newBuilder();
    command
        .getEntriesList()
        .forEach(entry -> operations.addAllOperations(entry.getOperationsList()));
    MutateVolume mutation = operations.build();
    if (!journal.hasExtentTerms() && Mutations.namesExtents(mutation)) {
      return EntryContext.reject(ErrorCode.INVALID_ARGUMENT, "a journal entry names an extent");
    }
    SessionRecord session = sessionOf(context, journal);
    MountTable mounts =
        session.getIsShared() ? new MountTable(context, session.getVolumeId()) : null;
    // The mount has checked the uploads against the terms, and the leader has found their files.
    Outcome outcome = Mutations.apply(context, session, mounts, mutation, /* uploadAgeMillis= */ 0);
    if (outcome.hasRefusal()) {
      return outcome;
    }
    Journals.advance(
        context, journal, journal.getApplied() + command.getEntriesCount(), /* isWanted= */ false);
    return VolumeCommands.DONE;
  }

  private static void close(EntryContext context, JournalPosition position) {
    JournalRecord journal = sealed(context, position);
    // A live mount may have committed more meanwhile.
    if (journal != null && journal.getApplied() >= position.getApplied()) {
      Journals.close(context, journal);
      if (sessionOf(context, journal).getIsEnding()) {
        SessionCommands.expire(context, journal.getSessionId());
      }
    }
  }

  private static @Nullable JournalRecord sealed(EntryContext context, JournalPosition position) {
    JournalRecord journal =
        Journals.unclosed(context.rows(), position.getVolumeId(), position.getEpoch());
    return journal != null && journal.getState() == JournalRecord.State.SEALED ? journal : null;
  }

  private static SessionRecord sessionOf(EntryContext context, JournalRecord journal) {
    return Objects.requireNonNull(
        VolumeQueries.session(context.rows(), journal.getSessionId()), "a journal has no session");
  }
}

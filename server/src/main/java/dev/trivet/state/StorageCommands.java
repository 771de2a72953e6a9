package dev.trivet.state;

import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.auth.AccessKeyTable;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.auth.StorageAccess;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.state.volumes.FencingRules;
import dev.trivet.state.volumes.MountUpdates;
import dev.trivet.state.volumes.Mutations;
import dev.trivet.state.volumes.SessionCommands;
import dev.trivet.state.volumes.SnapshotCommands;
import dev.trivet.state.volumes.SnapshotLimits;
import dev.trivet.state.volumes.SnapshotName;
import dev.trivet.state.volumes.Trash;
import dev.trivet.state.volumes.VolumeCommands;
import dev.trivet.state.volumes.VolumeQueries;
import java.util.function.Consumer;

/**
 * Authorizes and applies the commands that clients send for volumes and buckets. A command for a
 * volume, bucket or session that does not exist passes on to get its own error.
 */
final class StorageCommands {
  private final EntryContext context;
  private final StorageAccess access;

  private StorageCommands(EntryContext context, StorageAccess access) {
    this.context = context;
    this.access = access;
  }

  /**
   * @throws IllegalArgumentException if the command is of another kind
   */
  static Outcome apply(EntryContext context, AccessRules rules, Command command) {
    StorageCommands commands =
        new StorageCommands(
            context, new StorageAccess(rules, context.rows(), command.getAskedBy()));
    try {
      commands.authorize(command);
    } catch (TrivetException denied) {
      return EntryContext.reject(denied.code(), String.valueOf(denied.getMessage()));
    }
    return commands.run(command);
  }

  private void authorize(Command command) {
    switch (command.getKindCase()) {
      case DELETE_BUCKET -> requireBucketWrite(command.getDeleteBucket().getBucket());
      case COMMIT_MANIFEST -> requireBucketWrite(command.getCommitManifest().getBucket());
      case DELETE_OBJECT -> requireBucketWrite(command.getDeleteObject().getBucket());
      case SET_BUCKET_OWNER -> access.requireValidOwner(command.getSetBucketOwner().getOwner());
      case CREATE_VOLUME -> {
        if (VolumeQueries.volume(context.rows(), command.getCreateVolume().getName()) == null) {
          withVolume(volumeIn(command.getCreateVolume().getFrom()), access::requireRead);
          access.requireNewVolume();
        }
        if (command.getCreateVolume().getIfAbsent()) {
          withVolume(command.getCreateVolume().getName(), access::requireRead);
        }
      }
      case DELETE_VOLUME -> withVolume(command.getDeleteVolume().getName(), access::requireWrite);
      case UPDATE_VOLUME -> {
        withVolume(command.getUpdateVolume().getName(), access::requireWrite);
        access.requireValidOwner(command.getUpdateVolume().getOwner());
        UpdateVolume update = command.getUpdateVolume();
        if (update.hasRename()) {
          access.requireNewVolume();
        }
        if (update.hasSnapshotLimit()) {
          long factor = Integer.toUnsignedLong(update.getSnapshotLimit());
          withVolume(
              update.getName(),
              volume ->
                  access.requireLimit(
                      volume, "snapshot limit", SnapshotLimits.factorOf(volume), factor));
        }
        if (update.hasQuotaBytes()) {
          withVolume(
              update.getName(),
              volume ->
                  access.requireLimit(
                      volume, "quota", volume.getQuotaBytes(), update.getQuotaBytes()));
        }
      }
      case OPEN_SESSION -> {
        withVolume(volumeIn(command.getOpenSession().getVolume()), access::requireRead);
        withSession(command.getOpenSession().getSessionId(), access::requireHolder);
      }
      case RENEW_SESSION ->
          withSession(command.getRenewSession().getSessionId(), this::requireOriginalAccess);
      case DESCRIBE_SESSION ->
          withSession(command.getDescribeSession().getSessionId(), access::requireRead);
      case UPDATE_MOUNT ->
          withSession(command.getUpdateMount().getSessionId(), this::requireOriginalAccess);
      case CLOSE_SESSION ->
          withSession(command.getCloseSession().getSessionId(), access::requireHolder);
      case MUTATE_VOLUME ->
          withSession(command.getMutateVolume().getSessionId(), access::requireWrite);
      // Checked for each volume as the command is applied.
      case VOLUME_SNAPSHOT -> {}
      case CREATE_BUCKET -> {
        if (ObjectQueries.bucket(context.rows(), command.getCreateBucket().getBucket()) == null) {
          access.requireNewBucket();
        }
      }
      // The trash shows each caller only what it may write.
      case UNDELETE_VOLUME, PURGE_TRASH -> {}
      default -> throw notStorage(command);
    }
  }

  private Outcome run(Command command) {
    return switch (command.getKindCase()) {
      case CREATE_BUCKET ->
          ObjectCommands.createBucket(context, command.getCreateBucket(), access.owner());
      case DELETE_BUCKET -> {
        Outcome outcome = ObjectCommands.deleteBucket(context, command.getDeleteBucket());
        if (!outcome.hasRefusal()) {
          AccessKeyTable.deleteAllFor(context, command.getDeleteBucket().getBucket());
        }
        yield outcome;
      }
      case COMMIT_MANIFEST -> ObjectCommands.commitManifest(context, command.getCommitManifest());
      case DELETE_OBJECT -> ObjectCommands.deleteObject(context, command.getDeleteObject());
      case SET_BUCKET_OWNER -> ObjectCommands.setOwner(context, command.getSetBucketOwner());
      case CREATE_VOLUME -> {
        String from = command.getCreateVolume().getFrom();
        VolumeRecord source =
            from.isEmpty() ? null : VolumeQueries.volume(context.rows(), volumeIn(from));
        yield VolumeCommands.createVolume(
            context, command.getCreateVolume(), access.ownerOfVolume(source));
      }
      case DELETE_VOLUME -> VolumeCommands.deleteVolume(context, command.getDeleteVolume());
      case UPDATE_VOLUME -> VolumeCommands.updateVolume(context, command.getUpdateVolume());
      case UNDELETE_VOLUME ->
          Trash.undelete(context, command.getUndeleteVolume(), access::mayWrite);
      case PURGE_TRASH -> Trash.purge(context, command.getPurgeTrash(), access::mayWrite);
      case VOLUME_SNAPSHOT ->
          SnapshotCommands.apply(context, command.getVolumeSnapshot(), access::requireWrite);
      case OPEN_SESSION ->
          SessionCommands.openSession(
              context,
              command.getOpenSession(),
              access.owner(),
              volume -> access.mayWrite(volume) && !StandbyState.isActive(context.rows()));
      case RENEW_SESSION -> SessionCommands.renewSession(context, command.getRenewSession());
      case CLOSE_SESSION -> SessionCommands.closeSession(context, command.getCloseSession());
      case DESCRIBE_SESSION ->
          SessionCommands.describeSession(context, command.getDescribeSession());
      case UPDATE_MOUNT -> MountUpdates.apply(context, command.getUpdateMount());
      case MUTATE_VOLUME -> Mutations.mutate(context, command.getMutateVolume());
      default -> throw notStorage(command);
    };
  }

  /** A user who has lost write access must not keep a writable session of the volume. */
  private void requireOriginalAccess(SessionRecord session) {
    if (!session.getIsReadOnly() && FencingRules.areEnabled(context)) {
      access.requireWrite(session);
    } else {
      access.requireRead(session);
    }
  }

  private void requireBucketWrite(String name) {
    BucketRecord bucket = ObjectQueries.bucket(context.rows(), name);
    if (bucket != null) {
      access.requireWrite(bucket);
    }
  }

  private static String volumeIn(String name) {
    return SnapshotName.parse(name).volume();
  }

  private void withVolume(String name, Consumer<VolumeRecord> check) {
    VolumeRecord volume = VolumeQueries.volume(context.rows(), name);
    if (volume != null) {
      check.accept(volume);
    }
  }

  private void withSession(long id, Consumer<SessionRecord> check) {
    SessionRecord session = VolumeQueries.session(context.rows(), id);
    if (session != null) {
      check.accept(session);
    }
  }

  private static IllegalArgumentException notStorage(Command command) {
    return new IllegalArgumentException("not a storage command: " + command.getKindCase());
  }
}

package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.posix.FileLimits;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.Modes;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.RootDirectory;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.RenameVolume;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.StackOptions;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.sharing.MountTable;
import dev.trivet.store.Table;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Commands on entire volumes.
 *
 * <p>Invariants: a volume's name and its row refer to each other. A volume has inode 1, its root
 * directory, from the start. Its id is never reused, so the leftovers of a deleted volume belong to
 * no other.
 */
public final class VolumeCommands {
  /**
   * The maximum per cluster. It bounds the work of listing all volumes or extending all sessions.
   */
  public static final int MAX_VOLUMES = 10_000;

  // A listing of all volumes has these records.
  private static final int MAX_STACKS = 8;
  private static final int MAX_STACK_OPTIONS_BYTES = 1_024;

  private static final int ROOT_PERMISSIONS = 0755;
  static final Outcome DONE = Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();

  private VolumeCommands() {}

  /**
   * The outcome is the volume.
   *
   * @param owner empty for none
   */
  public static Outcome createVolume(EntryContext context, CreateVolume command, String owner) {
    VolumeRecord existing = VolumeQueries.volume(context.rows(), command.getName());
    if (existing != null && command.getIfAbsent()) {
      return outcome(existing);
    }
    if (command.getDurability() == Durability.UNRECOGNIZED) {
      return unknownDurability(command.getDurabilityValue());
    }
    if (command.getSharing() == Sharing.UNRECOGNIZED) {
      return unknownSharing(command.getSharingValue());
    }
    Outcome unusable = rejectName(context, command.getName());
    if (unusable == null) {
      unusable = SnapshotSchedules.reject(command.getSnapshotSchedule());
    }
    if (unusable == null && command.hasClaim()) {
      unusable = Claims.reject(command.getClaim());
    }
    if (unusable != null) {
      return unusable;
    }
    VolumeRecord volume =
        VolumeRecord.newBuilder()
            .setName(command.getName())
            .setQuotaBytes(command.getQuotaBytes())
            .setShared(command.getShared())
            .setSpares(command.getSpares())
            .setSkipsBackups(command.getSkipsBackups())
            .setNextInode(InodeRules.ROOT + 1)
            .setInodeCount(1)
            .setCreatedMillis(context.timeMillis())
            .setOwner(owner)
            .setDurability(durability(context, command))
            .build();
    if (command.hasClaim()) {
      volume = volume.toBuilder().setClaim(command.getClaim()).build();
    }
    if (command.hasDriverMountOptions()) {
      volume = volume.toBuilder().setDriverMountOptions(command.getDriverMountOptions()).build();
    }
    try {
      return withContent(context, command, volume.toBuilder());
    } catch (TrivetException rejection) {
      return Mutations.reject(rejection);
    }
  }

  /** Stores a new volume, with an empty root directory or as a clone. */
  private static Outcome withContent(
      EntryContext context, CreateVolume command, VolumeRecord.Builder volume) {
    boolean isClone = !command.getFrom().isEmpty();
    if (command.hasRoot()) {
      requireValid(command.getRoot(), isClone);
    }
    if (isClone) {
      Clones.inherit(context, command, volume);
    }
    setSharing(volume, command.getSharing());
    if (volume.getSpares() && volume.getShared()) {
      return sharedWithSpares(command.getName());
    }
    long id = context.next(Counter.VOLUME_ID);
    if (isClone) {
      VolumeGarbageCollector.fillClone(context, id);
    } else {
      byte[] rootKey = VolumeRows.pair(id, InodeRules.ROOT);
      context.rows().put(Table.INODE, rootKey, root(context, command.getRoot()).toByteArray());
    }
    Outcome created = publish(context, volume.setId(id).build());
    return command.hasSnapshotSchedule()
        ? SnapshotSchedules.set(context, id, command.getSnapshotSchedule())
        : created;
  }

  private static Durability durability(EntryContext context, CreateVolume command) {
    boolean isDefault = command.getDurability() == Durability.DURABILITY_UNSPECIFIED;
    return isDefault && FeatureLevel.in(context.rows()) >= FeatureLevel.EXTENDED_STORAGE
        ? Durability.DURABILITY_FSYNC
        : command.getDurability();
  }

  private static void setSharing(VolumeRecord.Builder volume, Sharing sharing) {
    if (sharing == Sharing.SHARING_DELEGATED) {
      volume.setSharing(sharing);
    } else if (sharing == Sharing.SHARING_STRICT) {
      volume.clearSharing();
    }
  }

  private static Outcome sharedWithSpares(String name) {
    return EntryContext.reject(
        ErrorCode.INVALID_ARGUMENT,
        "volume "
            + name
            + " cannot both be shared and have spares, which wait for an exclusive volume");
  }

  private static Outcome unknownSharing(int value) {
    return EntryContext.reject(ErrorCode.INVALID_ARGUMENT, "unknown sharing mode " + value);
  }

  private static Outcome unknownDurability(int value) {
    return EntryContext.reject(ErrorCode.INVALID_ARGUMENT, "unknown durability " + value);
  }

  /** Null if another volume can be added under this name. */
  static @Nullable Outcome rejectName(EntryContext context, String name) {
    if (!isVolumeName(name)) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "a volume's name has 1 to 255 letters, digits, '_', '.' and '-' and begins with a letter"
              + " or digit, got '"
              + name
              + "'");
    }
    if (VolumeQueries.volume(context.rows(), name) != null) {
      return EntryContext.reject(ErrorCode.VOLUME_EXISTS, "volume " + name + " exists");
    }
    if (RestoreJobs.isReserved(context.rows(), Section.Kind.VOLUME, name)) {
      return EntryContext.reject(
          ErrorCode.RESTORING, "a backup is being restored to volume " + name);
    }
    long count = context.get(Counter.VOLUME_COUNT);
    return count < MAX_VOLUMES
        ? null
        : EntryContext.reject(
            ErrorCode.NOT_PERMITTED, "there are " + count + " volumes, which is the most");
  }

  /** Writes a volume under a name that {@link #rejectName} accepted. The outcome is the volume. */
  static Outcome publish(EntryContext context, VolumeRecord volume) {
    context.next(Counter.VOLUME_COUNT);
    context
        .rows()
        .put(
            Table.VOLUME_NAME,
            VolumeRows.name(volume.getName()),
            VolumeRows.number(volume.getId()));
    return write(context, volume);
  }

  /**
   * Changes quota, owner, claim, durability, sharing or snapshot schedule, also while the volume is
   * mounted, or else its name. The outcome is the volume.
   */
  public static Outcome updateVolume(EntryContext context, UpdateVolume command) {
    VolumeRecord volume = VolumeQueries.volume(context.rows(), command.getName());
    if (volume == null) {
      return notFound(command.getName());
    }
    if (command.getId() != 0 && command.getId() != volume.getId()) {
      return nameIsTaken(command.getName());
    }
    Outcome invalid = SnapshotSchedules.reject(command.getSnapshotSchedule());
    if (invalid == null && command.hasClaim()) {
      invalid = Claims.reject(command.getClaim());
    }
    if (invalid != null) {
      return invalid;
    }
    VolumeRecord.Builder changed = volume.toBuilder();
    if (command.hasQuotaBytes()) {
      long quota = command.getQuotaBytes();
      long used = FileLimits.countedBytes(volume.getUsedBytes(), volume.getInodeCount());
      if (quota != 0 && Long.compareUnsigned(quota, used) < 0) {
        return EntryContext.reject(
            ErrorCode.INVALID_ARGUMENT,
            "volume "
                + volume.getName()
                + " uses "
                + used
                + " bytes, more than a quota of "
                + quota
                + ": delete files first");
      }
      changed.setQuotaBytes(quota);
    }
    if (command.getDurability() == Durability.UNRECOGNIZED) {
      return unknownDurability(command.getDurabilityValue());
    }
    if (command.getDurability() != Durability.DURABILITY_UNSPECIFIED) {
      changed.setDurability(command.getDurability());
    }
    if (command.getSharing() == Sharing.UNRECOGNIZED) {
      return unknownSharing(command.getSharingValue());
    }
    setSharing(changed, command.getSharing());
    if (changed.getSharing() != volume.getSharing()) {
      MountTable mounts = new MountTable(context, volume.getId());
      mounts.row().setIsDelegated(changed.getSharing() == Sharing.SHARING_DELEGATED);
      mounts.save();
    }
    if (command.hasShared()) {
      changed.setShared(command.getShared());
    }
    if (command.hasSkipsBackups()) {
      changed.setSkipsBackups(command.getSkipsBackups());
    }
    if (command.hasSnapshotLimit()) {
      changed.setSnapshotLimit(command.getSnapshotLimit());
      changed.getSnapshotsBuilder().setIsScheduleLimited(true).clearDroppedEarlyMillis();
    }
    if (command.hasSpares()) {
      changed.setSpares(command.getSpares());
    }
    if (changed.getSpares() && changed.getShared()) {
      return sharedWithSpares(command.getName());
    }
    if (command.getDismissConflict()) {
      changed.clearMappedConflict();
    }
    if (command.hasClaim()) {
      changed.setClaim(command.getClaim());
    }
    if (command.getStackOptions().getSerializedSize() > MAX_STACK_OPTIONS_BYTES) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "a volume's options have at most " + MAX_STACK_OPTIONS_BYTES + " bytes");
    }
    if (command.hasStackOptions()) {
      record(changed, command.getStackOptions());
    }
    if (command.hasOwner()) {
      changed.setOwner(command.getOwner());
    }
    if (command.hasRename()) {
      Outcome rejected = rename(context, volume, command.getRename());
      if (rejected != null) {
        return rejected;
      }
      changed.setName(command.getRename().getNewName());
    }
    Outcome updated = write(context, changed.build());
    return command.hasSnapshotSchedule()
        ? SnapshotSchedules.set(context, volume.getId(), command.getSnapshotSchedule())
        : updated;
  }

  /** Moves the row of the name, and returns null, unless that is rejected. */
  private static @Nullable Outcome rename(
      EntryContext context, VolumeRecord volume, RenameVolume rename) {
    if (rename.getId() != volume.getId()) {
      return nameIsTaken(volume.getName());
    }
    if (volume.getSessionId() != 0) {
      return EntryContext.reject(
          ErrorCode.VOLUME_IN_USE, "volume " + volume.getName() + " is mounted");
    }
    Outcome unusable = rejectName(context, rename.getNewName());
    if (unusable == null) {
      context.rows().delete(Table.VOLUME_NAME, VolumeRows.name(volume.getName()));
      context
          .rows()
          .put(
              Table.VOLUME_NAME,
              VolumeRows.name(rename.getNewName()),
              VolumeRows.number(volume.getId()));
    }
    return unusable;
  }

  private static Outcome nameIsTaken(String name) {
    return EntryContext.reject(
        ErrorCode.VOLUME_NOT_FOUND, "another volume has taken the name " + name);
  }

  /** Changes the owner of a volume, which may be in the trash. */
  public static void setOwner(EntryContext context, VolumeRecord volume, String owner) {
    var _ = write(context, volume.toBuilder().setOwner(owner).build());
  }

  private static void record(VolumeRecord.Builder volume, StackOptions options) {
    List<StackOptions> others =
        volume.getStackOptionsList().stream()
            .filter(each -> !each.getStack().equals(options.getStack()))
            .toList();
    volume
        .clearStackOptions()
        .addAllStackOptions(
            others.subList(Math.max(0, others.size() - MAX_STACKS + 1), others.size()))
        .addStackOptions(options);
  }

  /**
   * Frees the name at once. The volume moves to the {@link Trash}, and is the outcome; or it is
   * destroyed: on request, with a retention of 0, and below feature level 1.
   */
  public static Outcome deleteVolume(EntryContext context, DeleteVolume command) {
    VolumeRecord volume = VolumeQueries.volume(context.rows(), command.getName());
    if (volume == null) {
      return notFound(command.getName());
    }
    if (command.getId() != 0 && command.getId() != volume.getId()) {
      return nameIsTaken(command.getName());
    }
    boolean isTrashed = !command.getPurge() && Trash.isEnabled(context);
    Outcome rejected = isTrashed ? Trash.rejectIfFull(context, volume) : null;
    if (rejected == null) {
      rejected = SessionCommands.rejectInUse(context, volume, true);
    }
    if (rejected != null) {
      return rejected;
    }
    context.rows().delete(Table.VOLUME_NAME, VolumeRows.name(volume.getName()));
    context.set(Counter.VOLUME_COUNT, context.get(Counter.VOLUME_COUNT) - 1);
    if (isTrashed) {
      return Trash.add(context, volume.toBuilder().clearSessionId().build());
    }
    destroy(context, volume.getId());
    return DONE;
  }

  /**
   * Deletes the row of a volume that has no name; {@link VolumeGarbageCollector} removes its files
   * in steps. If a clone or a session still reads one of its snapshots, this is repeated when the
   * last is done.
   */
  static void destroy(EntryContext context, long id) {
    if (!Snapshots.retire(context, id)) {
      return;
    }
    context.rows().delete(Table.VOLUME, VolumeRows.number(id));
    VolumeGarbageCollector.volume(context, id);
  }

  /** The outcome is the volume. */
  static Outcome write(EntryContext context, VolumeRecord volume) {
    context.rows().put(Table.VOLUME, VolumeRows.number(volume.getId()), volume.toByteArray());
    return outcome(volume);
  }

  private static Outcome outcome(VolumeRecord volume) {
    return Outcome.newBuilder().setVolume(volume).build();
  }

  private static Outcome notFound(String name) {
    return EntryContext.reject(ErrorCode.VOLUME_NOT_FOUND, "no such volume: " + name);
  }

  private static void requireValid(RootDirectory root, boolean isClone) {
    if (isClone) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a clone has the root directory of its source: leave out uid, gid and mode");
    }
    // Linux cannot change an inode whose owner is this id.
    if (root.getUid() == -1 || root.getGid() == -1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a uid or gid is at most 4294967294, got 4294967295");
    }
    Modes.requirePermissions(root.getMode());
  }

  private static InodeRecord root(EntryContext context, RootDirectory wanted) {
    long nowNanos = context.timeMillis() * 1_000_000;
    boolean hasBirthTime = FeatureLevel.in(context.rows()) >= FeatureLevel.LARGE_DATA;
    Attributes attributes =
        Attributes.newBuilder()
            .setInode(InodeRules.ROOT)
            .setMode(Modes.DIRECTORY | (wanted.hasMode() ? wanted.getMode() : ROOT_PERMISSIONS))
            .setUid(wanted.getUid())
            .setGid(wanted.getGid())
            .setLinks(2)
            .setAccessTimeNanos(nowNanos)
            .setModifyTimeNanos(nowNanos)
            .setChangeTimeNanos(nowNanos)
            .setBirthTimeNanos(hasBirthTime ? nowNanos : 0)
            .build();
    return InodeRecord.newBuilder().setAttributes(attributes).setParent(InodeRules.ROOT).build();
  }

  /** The rule that Docker has for its volumes. */
  static boolean isVolumeName(String name) {
    return name.matches("[a-zA-Z0-9][a-zA-Z0-9_.-]{0,254}");
  }
}

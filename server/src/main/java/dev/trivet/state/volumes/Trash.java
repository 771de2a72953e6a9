package dev.trivet.state.volumes;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.PurgeTrash;
import dev.trivet.proto.log.TrashSummary;
import dev.trivet.proto.log.UndeleteVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.leases.DueTable;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Removed volumes that can still be restored. A volume in the trash keeps all its rows except its
 * name, and is destroyed when its retention ends or when it is purged.
 *
 * <p>Invariant: a volume in the trash has no session, one index row in {@link Table#META} and one
 * row in the {@link DueTable}; {@link Counter#TRASH_COUNT} counts them.
 */
public final class Trash {
  /** Bounds every scan of the trash. */
  public static final int MAX_VOLUMES = 10_000;

  private static final byte[] INDEX_PREFIX = "trash/".getBytes(US_ASCII);
  private static final byte[] PRESENT = {1};

  private Trash() {}

  /** All volumes in the trash, in the order of their removal. */
  public static List<VolumeRecord> volumes(Rows rows) {
    List<VolumeRecord> volumes = new ArrayList<>();
    if (Counter.TRASH_COUNT.in(rows) == 0) {
      return volumes;
    }
    try (Cursor cursor = rows.scan(Table.META, indexRow(0), indexRow(-1))) {
      while (cursor.next()) {
        volumes.add(require(rows, ByteBuffer.wrap(cursor.key()).getLong(INDEX_PREFIX.length)));
      }
    }
    volumes.sort(Comparator.comparingLong(VolumeRecord::getRemovedMillis));
    return volumes;
  }

  /** How many volumes these are and how much they hold. */
  public static TrashSummary summary(List<VolumeRecord> volumes) {
    return TrashSummary.newBuilder()
        .setVolumeCount(volumes.size())
        .setSizeBytes(volumes.stream().mapToLong(VolumeRecord::getUsedBytes).sum())
        .build();
  }

  /**
   * Restores a volume; the outcome is the volume.
   *
   * @param mayWrite the volumes that exist for the caller
   */
  public static Outcome undelete(
      EntryContext context, UndeleteVolume command, Predicate<VolumeRecord> mayWrite) {
    List<VolumeRecord> found =
        volumes(context.rows()).stream()
            .filter(volume -> volume.getName().equals(command.getName()))
            .filter(volume -> command.getId() == 0 || volume.getId() == command.getId())
            .toList();
    List<VolumeRecord> allowed = found.stream().filter(mayWrite).toList();
    if (allowed.isEmpty()) {
      return reject(command.getName(), found);
    }
    String name = command.getNewName().isEmpty() ? command.getName() : command.getNewName();
    Outcome unusable = VolumeCommands.rejectName(context, name);
    if (unusable != null) {
      return unusable;
    }
    VolumeRecord volume = allowed.getLast();
    unlist(context, volume);
    return VolumeCommands.publish(
        context, volume.toBuilder().setName(name).clearRemovedMillis().clearPurgeMillis().build());
  }

  /**
   * Destroys volumes in the trash; the outcome is their summary.
   *
   * @param mayWrite the volumes that exist for the caller
   */
  public static Outcome purge(
      EntryContext context, PurgeTrash command, Predicate<VolumeRecord> mayWrite) {
    if (command.getAll() != command.getName().isEmpty()) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT, "purge either the volumes of one name or the whole trash");
    }
    List<VolumeRecord> found =
        volumes(context.rows()).stream()
            .filter(volume -> command.getAll() || volume.getName().equals(command.getName()))
            .filter(volume -> command.getId() == 0 || volume.getId() == command.getId())
            .toList();
    List<VolumeRecord> allowed = found.stream().filter(mayWrite).toList();
    if (allowed.isEmpty() && !command.getAll()) {
      return reject(command.getName(), found);
    }
    allowed.forEach(volume -> destroy(context, volume));
    return Outcome.newBuilder().setPurged(summary(allowed)).build();
  }

  /** Destroys a volume whose retention has ended. */
  public static void expire(EntryContext context, long id) {
    destroy(context, require(context.rows(), id));
  }

  static boolean isEnabled(EntryContext context) {
    return FeatureLevel.in(context.rows()) >= FeatureLevel.STORAGE_CONTROL
        && context.get(Counter.TRASH_RETENTION_MILLIS) > 0;
  }

  /**
   * Null if {@link #add} can take the volume. A full trash makes room only at the expense of the
   * same owner, so that no user can push out another's volumes.
   */
  static @Nullable Outcome rejectIfFull(EntryContext context, VolumeRecord volume) {
    return !isFull(context) || oldestOfOwner(context, volume) != null
        ? null
        : EntryContext.reject(
            ErrorCode.NOT_PERMITTED,
            "the trash is full with "
                + MAX_VOLUMES
                + " volumes of other users: remove the volume with --purge");
  }

  /** Takes a volume that has lost its name; the outcome is the volume. */
  static Outcome add(EntryContext context, VolumeRecord volume) {
    VolumeRecord evicted = isFull(context) ? oldestOfOwner(context, volume) : null;
    if (evicted != null) {
      destroy(context, evicted);
    }
    long purgeMillis = context.timeMillis() + context.get(Counter.TRASH_RETENTION_MILLIS);
    context.rows().put(Table.META, indexRow(volume.getId()), PRESENT);
    context.next(Counter.TRASH_COUNT);
    DueTable.set(context, DueTable.Kind.TRASHED_VOLUME, volume.getId(), 0, purgeMillis);
    return VolumeCommands.write(
        context,
        volume.toBuilder()
            .setRemovedMillis(context.timeMillis())
            .setPurgeMillis(purgeMillis)
            .build());
  }

  private static boolean isFull(EntryContext context) {
    return context.get(Counter.TRASH_COUNT) >= MAX_VOLUMES;
  }

  private static @Nullable VolumeRecord oldestOfOwner(EntryContext context, VolumeRecord volume) {
    return volumes(context.rows()).stream()
        .filter(other -> other.getOwner().equals(volume.getOwner()))
        .findFirst()
        .orElse(null);
  }

  private static void destroy(EntryContext context, VolumeRecord volume) {
    unlist(context, volume);
    VolumeCommands.destroy(context, volume.getId());
  }

  private static void unlist(EntryContext context, VolumeRecord volume) {
    context.rows().delete(Table.META, indexRow(volume.getId()));
    context.set(Counter.TRASH_COUNT, context.get(Counter.TRASH_COUNT) - 1);
    DueTable.remove(context, DueTable.Kind.TRASHED_VOLUME, volume.getId(), volume.getPurgeMillis());
  }

  private static Outcome reject(String name, List<VolumeRecord> ofOthers) {
    return ofOthers.isEmpty()
        ? EntryContext.reject(ErrorCode.VOLUME_NOT_FOUND, "no such volume in the trash: " + name)
        : EntryContext.reject(
            ErrorCode.PERMISSION_DENIED,
            "permission denied: the removed volume " + name + " belongs to another user");
  }

  private static VolumeRecord require(Rows rows, long id) {
    VolumeRecord volume = VolumeQueries.volume(rows, id);
    if (volume == null) {
      throw new IllegalStateException("volume " + id + " is in the trash and has no row");
    }
    return volume;
  }

  private static byte[] indexRow(long id) {
    return ByteBuffer.allocate(INDEX_PREFIX.length + 8).put(INDEX_PREFIX).putLong(id).array();
  }
}

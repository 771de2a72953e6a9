package dev.trivet.tree;

import com.google.common.hash.Hashing;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.ExitHook;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A volume that a command holds in order to write to it. A new one has a temporary name, and is
 * left out of backups, until it is {@linkplain #publish published}. It is destroyed if the command
 * fails or is stopped, and after a kill by the next command that creates the same volume.
 */
public final class TargetVolume implements AutoCloseable {
  /**
   * From this feature level on, a volume can be renamed. Below it, a new one has its name at once.
   */
  private static final int RENAME_LEVEL = 11;

  private static final String SUFFIX = ".trivet-unfinished";
  private static final int MAX_NAME_CHARS = 255;
  private static final Duration LEASE = Duration.ofSeconds(5);

  /** For the lease of an earlier run that was killed. An outage extends it to the whole TTL. */
  private static final Duration WAIT = FileSession.TTL.plus(LEASE.multipliedBy(3));

  private final TrivetClient client;
  private final String name;
  private final FileSession session;

  /** The new volume; null if the volume existed, or has been published. */
  private volatile @Nullable VolumeRecord unfinished;

  private final ExitHook cleanup;

  private TargetVolume(
      TrivetClient client, String name, FileSession session, @Nullable VolumeRecord unfinished) {
    this.client = client;
    this.name = name;
    this.session = session;
    this.unfinished = unfinished;
    this.cleanup = ExitHook.add(this::release);
  }

  /**
   * Holds a volume that exists.
   *
   * @param purpose shown as the volume's holder
   */
  public static TargetVolume open(TrivetClient client, String name, String purpose) {
    return new TargetVolume(client, name, hold(client, name, purpose), null);
  }

  /** The same, or begins a new volume if there is none of this name. */
  public static TargetVolume openOrCreate(TrivetClient client, String name, String purpose) {
    if (find(client, name) != null) {
      return open(client, name, purpose);
    }
    boolean isStaged = client.cluster().status().getFeatureLevel() >= RENAME_LEVEL;
    String temporary = isStaged ? temporaryName(name) : name;
    VolumeRecord leftover = isStaged ? find(client, temporary) : null;
    if (leftover != null && leftover.getSkipsBackups()) {
      var _ =
          afterKilledRun(
              client,
              temporary,
              "trivet ",
              () -> client.volumes().delete(temporary, /* purge= */ true));
    }
    VolumeRecord created =
        client
            .volumes()
            .create(
                CreateVolumeRequest.newBuilder()
                    .setName(temporary)
                    .setSkipsBackups(isStaged)
                    .build());
    return new TargetVolume(client, name, hold(client, temporary, purpose), created);
  }

  private static String temporaryName(String name) {
    int room = MAX_NAME_CHARS - SUFFIX.length();
    if (name.length() <= room || name.length() > MAX_NAME_CHARS) {
      return name + SUFFIX;
    }
    String hash = Hashing.farmHashFingerprint64().hashUnencodedChars(name).toString();
    return name.substring(0, room - hash.length()) + hash + SUFFIX;
  }

  private static @Nullable VolumeRecord find(TrivetClient client, String name) {
    try {
      return client.volumes().get(name);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.VOLUME_NOT_FOUND) {
        throw e;
      }
      return null;
    }
  }

  private static FileSession hold(TrivetClient client, String name, String purpose) {
    return afterKilledRun(
        client, name, purpose, () -> FileSession.openWithLease(client, name, purpose, LEASE));
  }

  /** Retries for a while as long as such a holder has the volume. */
  private static <T> T afterKilledRun(
      TrivetClient client, String name, String holder, Supplier<T> action) {
    for (long began = System.nanoTime(); ; Workers.sleep(LEASE.dividedBy(20))) {
      try {
        return action.get();
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.VOLUME_IN_USE || System.nanoTime() - began > WAIT.toNanos()) {
          throw e;
        }
        String present = client.volumes().get(name).getMountedBy();
        if (!present.isEmpty() && !present.startsWith(holder)) {
          throw e;
        }
      }
    }
  }

  public FileSession session() {
    return session;
  }

  public boolean isNew() {
    return unfinished != null;
  }

  /**
   * Ends the session, and gives a new volume its name.
   *
   * @param owner the user who gets the volume; empty to leave that as it is
   */
  public void publish(String owner) {
    session.close();
    VolumeRecord volume = unfinished;
    UpdateVolume.Builder change = UpdateVolume.newBuilder().setName(name);
    if (!owner.isEmpty()) {
      change.setOwner(owner);
    }
    if (volume != null && !volume.getName().equals(name)) {
      change
          .setName(volume.getName())
          .setSkipsBackups(false)
          .getRenameBuilder()
          .setId(volume.getId())
          .setNewName(name);
    }
    try {
      if (change.hasOwner() || change.hasRename()) {
        var _ = client.volumes().update(change.build());
      }
    } catch (TrivetException e) {
      // The retry of a rename whose response was lost finds no volume.
      VolumeRecord named = e.code() == ErrorCode.VOLUME_NOT_FOUND ? find(client, name) : null;
      if (named == null || named.getId() != change.getRename().getId()) {
        throw e;
      }
    }
    unfinished = null;
  }

  private synchronized void release() {
    session.close();
    VolumeRecord volume = unfinished;
    unfinished = null;
    try {
      if (volume != null) {
        var _ = client.volumes().delete(volume.getName(), /* purge= */ true);
      }
    } catch (TrivetException _) {
      // The next run removes it, and the command's own failure matters more.
    }
  }

  @Override
  public void close() {
    try (cleanup) {
      release();
    }
  }
}

package dev.trivet.files;

import dev.trivet.errors.Errno;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.cache.MetadataSource;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.StoredFiles;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.content.VolumeSpace;
import dev.trivet.files.content.WriteMemory;
import dev.trivet.files.holders.FramedHolders;
import dev.trivet.files.holders.HolderNetwork;
import dev.trivet.files.names.ExtendedAttributes;
import dev.trivet.files.names.InodeAttributes;
import dev.trivet.files.names.Namespace;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.queue.ChangeQueue;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.queue.SyncCounts;
import dev.trivet.files.session.Cluster;
import dev.trivet.files.session.SessionCluster;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.files.sharing.SharedVolume;
import java.time.Clock;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a mounted file system, wired together. Nothing here depends on the kernel.
 *
 * @param sharing null unless the volume is shared
 */
public record MountState(
    MetadataCache cache,
    ChangeQueue queue,
    Changes changes,
    OpenFiles files,
    VolumeSpace space,
    Namespace names,
    InodeAttributes attributes,
    ExtendedAttributes xattrs,
    @Nullable SharedVolume sharing)
    implements AutoCloseable {

  /**
   * The limits and the clock of a mount.
   *
   * @param cacheBytes the limit of the inode and name cache; the budget of the process may lower it
   * @param linger how long a change may wait for others to share its command
   */
  public record Settings(WriteMemory budget, long cacheBytes, Duration linger, Clock clock) {
    private static final long MAX_CACHE_BYTES = 32 << 20;

    public static Settings of(WriteMemory budget) {
      return new Settings(budget, MAX_CACHE_BYTES, Duration.ofMillis(10), Clock.systemUTC());
    }
  }

  /** Reads the volume's options and free space, and starts the queue. Blocks. */
  public static MountState open(VolumeSession session, Settings settings) {
    SessionCluster cluster = new SessionCluster(session);
    return open(
        cluster,
        session.isShared() ? null : cluster,
        FramedHolders.over(session.frames()),
        session.syncs(),
        settings);
  }

  /** Like the other {@code openShared}, for a shared volume on any cluster. */
  public static MountState openShared(Cluster cluster, HolderNetwork holders, Settings settings) {
    return open(cluster, null, holders, new SyncCounts(), settings);
  }

  private static MountState open(
      Cluster cluster,
      @Nullable MetadataSource exclusive,
      @Nullable HolderNetwork holders,
      SyncCounts syncs,
      Settings settings) {
    StoredFiles store = new StoredFiles(cluster, exclusive == null);
    ChangeQueue queue = ChangeQueue.startReplicated(store, settings.linger(), holders);
    MetadataCache cache =
        exclusive != null
            ? new MetadataCache(exclusive, queue::committedSequence, settings.cacheBytes())
            : new MetadataCache(
                store.follower()::read,
                queue::committedSequence,
                sequence -> Futures.join(queue.whenCommitted(sequence)),
                // This makes the kernel look the name up again.
                inode -> new ErrnoException(Errno.ESTALE),
                settings.cacheBytes());
    Changes changes = new Changes(cache, queue, settings.clock(), store, syncs);
    OpenFiles files = new OpenFiles(cache, changes, settings.budget());
    VolumeSpace space = new VolumeSpace(changes, files);
    try {
      space.usage();
    } catch (RuntimeException e) {
      queue.close();
      throw e;
    }
    ExtendedAttributes xattrs = new ExtendedAttributes(cache, changes, files, space);
    return new MountState(
        cache,
        queue,
        changes,
        files,
        space,
        new Namespace(cache, changes, files, space),
        new InodeAttributes(cache, changes, files, xattrs),
        xattrs,
        exclusive == null ? new SharedVolume(cache, changes, files, space) : null);
  }

  /** Discards everything that is not committed. */
  @Override
  public void close() {
    queue.close();
    files.abandonAll();
    cache.close();
  }
}

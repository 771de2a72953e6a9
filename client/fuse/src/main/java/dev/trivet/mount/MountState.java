package dev.trivet.mount;

import dev.trivet.mount.cache.MetadataCache;
import dev.trivet.mount.journal.Journal;
import dev.trivet.mount.space.ReportedSpace;
import java.time.Clock;
import java.time.Duration;

/** The parts of a mounted file system, wired together. Nothing here depends on the kernel. */
record MountState(
    MetadataCache cache,
    Journal journal,
    Changes changes,
    OpenFiles files,
    VolumeSpace space,
    Namespace names,
    InodeAttributes attributes,
    ExtendedAttributes xattrs)
    implements AutoCloseable {

  /**
   * @param cacheBytes the limit of the inode and name cache; the budget of the process may lower it
   * @param linger how long a change may wait for others to share its command
   */
  record Settings(WriteBudget budget, long cacheBytes, Duration linger, Clock clock) {
    private static final long MAX_CACHE_BYTES = 32 << 20;

    static Settings of(WriteBudget budget) {
      return new Settings(budget, MAX_CACHE_BYTES, Duration.ofMillis(10), Clock.systemUTC());
    }
  }

  /** Reads the volume's options and free space, and starts the journal. Blocks. */
  static MountState open(VolumeSession session, Settings settings) {
    ReportedSpace reported = new ReportedSpace();
    StoredFiles store = new StoredFiles(session, reported::update);
    Journal journal = Journal.start(store, settings.linger(), session.frames());
    MetadataCache cache =
        new MetadataCache(store, journal::committedSequence, settings.cacheBytes());
    Changes changes =
        new Changes(cache, journal, settings.clock(), session::featureLevel, session.syncs());
    OpenFiles files = new OpenFiles(cache, changes, store, settings.budget());
    VolumeSpace space = new VolumeSpace(session, changes, files, reported);
    try {
      var _ = space.usage();
    } catch (RuntimeException e) {
      journal.close();
      throw e;
    }
    ExtendedAttributes xattrs = new ExtendedAttributes(cache, changes, files, space);
    return new MountState(
        cache,
        journal,
        changes,
        files,
        space,
        new Namespace(cache, changes, files, space),
        new InodeAttributes(cache, changes, files, xattrs),
        xattrs);
  }

  /** Discards everything that is not committed. */
  @Override
  public void close() {
    journal.close();
    files.abandonAll();
    cache.close();
  }
}

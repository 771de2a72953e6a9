package dev.trivet.files.cache;

/** Aborts a {@link MetadataCache#run} that needs something from the cluster. */
final class CacheMiss extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient Runnable loader;

  CacheMiss(Runnable loader) {
    super("not cached", null, false, false);
    this.loader = loader;
  }

  /** Blocks; must be called without the cache's lock. */
  void load() {
    loader.run();
  }
}

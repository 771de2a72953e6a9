package dev.trivet.files.cache;

import dev.trivet.posix.FileLimits;
import dev.trivet.posix.NameRules;

/** The cache as the rules for one change read it. Used inside a run of the cache. */
public final class CachedTree implements NameRules.Tree {
  private final MetadataCache cache;
  private int ancestors;

  public CachedTree(MetadataCache cache) {
    this.cache = cache;
  }

  @Override
  public boolean isDirectory(long inode) {
    return cache.inode(inode).isDirectory();
  }

  @Override
  public boolean isEmpty(long directory) {
    return cache.isEmpty(cache.inode(directory));
  }

  @Override
  public long parent(long directory) {
    FileLimits.requireAncestors(++ancestors);
    return cache.parent(cache.inode(directory));
  }
}

package dev.trivet.mount.shared;

import com.google.protobuf.ByteString;
import dev.trivet.mount.cache.DirectoryName;
import dev.trivet.mount.memory.Budget;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.sharing.NameChange;
import dev.trivet.proto.sharing.VolumeChange;
import dev.trivet.xattr.Xattrs;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Committed attributes, names, listings and extended attributes, as of the last applied change.
 *
 * <p>Each value is added with the position of the feed at which it was read, which must have been
 * applied. It is dropped if a later change concerns it, also one that was applied before it
 * arrived. To tell, keys are hashed into slots that record their last change; a collision only
 * costs a request. Thread-safe.
 */
final class SharedCache {
  private static final int SLOTS = 1 << 12;
  private static final int INODE_BYTES = 280;
  private static final int NAME_BYTES = 190;

  /** The names of a directory that follow one name. */
  record Page(List<DirectoryName> names, long parent) {}

  private record Name(long parent, ByteString name) {}

  /** Valid as long as its inode's slot has no later change. */
  private record Read<T>(T value, long position) {}

  private final long[] lastChanges = new long[SLOTS];
  private final LruMap<Long, Attributes> inodes;

  /** Inode 0 means that the name does not exist. */
  private final LruMap<Name, Long> names;

  private final LruMap<Name, Read<Page>> pages;
  private final LruMap<Long, Read<Xattrs>> xattrs;

  /** For the directories that this mount has created. */
  private final LruMap<Long, NameFilter> filters;

  private final List<LruMap<?, ?>> maps;
  private final Budget.Share share = Budget.CACHES.share();
  private long limitBytes;

  SharedCache(long limitBytes) {
    this.limitBytes = limitBytes;
    inodes = new LruMap<>(limitBytes * 4 / 10);
    names = new LruMap<>(limitBytes * 3 / 10);
    pages = new LruMap<>(limitBytes * 2 / 10);
    xattrs = new LruMap<>(limitBytes / 20);
    filters = new LruMap<>(limitBytes / 20);
    maps = List.of(inodes, names, pages, xattrs, filters);
  }

  /** Evicts down to this cache's share of the process's budget, which other mounts may lower. */
  synchronized void trim() {
    double fraction = limitBytes == 0 ? 0 : (double) share.fairLimit() / limitBytes;
    long heapBytes = 0;
    for (LruMap<?, ?> map : maps) {
      map.trim(fraction);
      heapBytes += map.heapBytes();
    }
    share.set(heapBytes);
  }

  /** Keeps nothing from now on. */
  synchronized void close() {
    limitBytes = 0;
    clear();
  }

  synchronized void apply(VolumeChange change) {
    for (long inode : change.getInodesList()) {
      lastChanges[slot(inode)] = change.getPosition();
      inodes.remove(inode);
    }
    for (NameChange each : change.getNamesList()) {
      Name name = new Name(each.getParent(), each.getName());
      lastChanges[slot(name.hashCode())] = change.getPosition();
      names.remove(name);
      addToFilter(each);
    }
  }

  private void addToFilter(NameChange change) {
    NameFilter filter = filters.get(change.getParent());
    if (filter != null) {
      filter.add(change.getName());
    }
  }

  synchronized void putNewDirectory(long directory, VolumeChange creation) {
    if (lastChanges[slot(directory)] <= creation.getPosition()) {
      filters.put(directory, new NameFilter(), NameFilter.HEAP_BYTES);
      creation.getNamesList().forEach(this::addToFilter);
      trim();
    }
  }

  synchronized void clear() {
    maps.forEach(LruMap::clear);
    share.set(0);
  }

  synchronized @Nullable Attributes attributes(long inode) {
    return inodes.get(inode);
  }

  synchronized void putAttributes(Attributes attributes, long position) {
    if (lastChanges[slot(attributes.getInode())] <= position) {
      inodes.put(
          attributes.getInode(), attributes, INODE_BYTES + attributes.getSymlinkTarget().size());
      trim();
    }
  }

  /** 0 if the name does not exist; null if that is not known. */
  synchronized @Nullable Long inode(long parent, ByteString name) {
    NameFilter filter = filters.get(parent);
    if (filter != null && !filter.mayContain(name)) {
      return 0L;
    }
    return names.get(new Name(parent, name));
  }

  synchronized void putName(long parent, ByteString name, long inode, long position) {
    Name key = new Name(parent, name);
    if (lastChanges[slot(key.hashCode())] <= position) {
      names.put(key, inode, NAME_BYTES + name.size());
      trim();
    }
  }

  synchronized @Nullable Page page(long directory, ByteString after) {
    return ifCurrent(directory, pages.get(new Name(directory, after)));
  }

  synchronized void putPage(long directory, ByteString after, Page page, long position) {
    int bytes = page.names().stream().mapToInt(each -> NAME_BYTES / 2 + each.name().size()).sum();
    pages.put(new Name(directory, after), new Read<>(page, position), INODE_BYTES + bytes);
    trim();
  }

  synchronized @Nullable Xattrs xattrs(long inode) {
    return ifCurrent(inode, xattrs.get(inode));
  }

  synchronized void putXattrs(long inode, Xattrs values, long position) {
    int bytes = INODE_BYTES + values.sizeBytes() + NAME_BYTES * values.count();
    xattrs.put(inode, new Read<>(values, position), bytes);
    trim();
  }

  private <T> @Nullable T ifCurrent(long inode, @Nullable Read<T> read) {
    return read != null && lastChanges[slot(inode)] <= read.position() ? read.value() : null;
  }

  private static int slot(long hash) {
    return Math.floorMod(hash, SLOTS);
  }
}

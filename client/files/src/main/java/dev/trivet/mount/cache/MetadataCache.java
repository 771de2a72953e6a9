package dev.trivet.mount.cache;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.xattr.Xattrs;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Inodes and names within a memory limit, and within a share of the budget for all caches of the
 * process. The least recently used are evicted first.
 *
 * <p>This object's monitor is the lock for the mount's in-memory state. It is never held while
 * waiting. Methods that read or change entries must be called inside {@link #run}; those that need
 * the cluster abort the body, which is run again after loading.
 *
 * <p>Invariant: an entry, including that of a removed name or inode, stays cached until its last
 * change is committed and every request that was sent before that commit has returned. So whatever
 * is missing from the cache is current in any response, and loading only adds missing entries.
 */
public final class MetadataCache {
  private static final int PAGE_NAMES = 256;

  private final MetadataSource source;
  private final LongSupplier committedSequence;
  private final Entries entries;

  /** For the requests in flight: the committed sequence number when each was sent, and a count. */
  private final NavigableMap<Long, Integer> requests = new TreeMap<>();

  /**
   * @param committedSequence the journal's last committed sequence number; must not block
   */
  public MetadataCache(MetadataSource source, LongSupplier committedSequence, long limitBytes) {
    this.source = source;
    this.committedSequence = committedSequence;
    this.entries = new Entries(limitBytes);
  }

  /**
   * Runs a body under the lock, as often as needed for it to find everything cached. The body must
   * do all its lookups before its first change.
   */
  public <T extends @Nullable Object> T run(Supplier<T> body) {
    while (true) {
      try {
        synchronized (this) {
          T result = body.get();
          trim();
          return result;
        }
      } catch (CacheMiss miss) {
        miss.load();
      } catch (RuntimeException e) {
        trim();
        throw e;
      }
    }
  }

  /** Evicts what exceeds the limit, which falls when other mounts need the budget. */
  public synchronized void trim() {
    entries.trim(requests.isEmpty() ? committedSequence.getAsLong() : requests.firstKey());
  }

  /** Gives this cache's part of the process's budget back, when the mount has ended. */
  public synchronized void close() {
    entries.close();
  }

  /** Approximate heap use. Uncommitted and open entries may take it above the limit. */
  public synchronized long heapBytes() {
    return entries.heapBytes();
  }

  /**
   * An inode, which may be one that was removed recently.
   *
   * @throws dev.trivet.errors.TrivetException NO_ENTRY
   */
  public Inode inode(long number) {
    Inode inode = entries.inode(number);
    if (inode == null) {
      throw new CacheMiss(() -> loadInode(number));
    }
    return inode;
  }

  /** The inode that a name refers to; null if there is no such name. */
  public @Nullable Inode find(Inode parent, ByteString name) {
    Directory directory = parent.directory();
    Directory.Name entry = directory.get(name);
    if (entry == null) {
      if (parent.isRemoved() || directory.excludes(name)) {
        return null;
      }
      throw miss(parent, () -> loadName(parent, name));
    }
    entries.touch(entry);
    if (entry.value.inode() == 0) {
      return null;
    }
    Inode inode = inode(entry.value.inode());
    if (inode.isDirectory()) {
      inode.directory().parent = parent.number();
    }
    return inode;
  }

  /** The inode of a listed name, if the name still refers to it and both are cached. */
  public @Nullable Inode peek(Inode parent, DirectoryName listed) {
    Directory.Name entry = parent.directory().get(listed.name());
    return entry != null && entry.value.inode() == listed.inode()
        ? entries.inode(listed.inode())
        : null;
  }

  public boolean isEmpty(Inode inode) {
    Directory directory = inode.directory();
    if (directory.hasExistingName()) {
      return false;
    }
    if (directory.listIfKnown(ByteString.EMPTY, 1) != null) {
      return true;
    }
    throw miss(inode, () -> loadUntilName(inode));
  }

  /** The number of a directory's parent; the root is its own parent. */
  public long parent(Inode inode) {
    long parent = inode.directory().parent;
    if (parent == 0 && !inode.isRemoved()) {
      throw miss(inode, () -> loadPage(inode, ByteString.EMPTY));
    }
    return parent == 0 ? inode.number() : parent;
  }

  /** The extended attributes of an inode. If it has none, they are known without a request. */
  public Xattrs xattrs(Inode inode) {
    if (inode.attributes().getXattrBytes() == 0) {
      return Xattrs.NONE;
    }
    if (inode.xattrs == null) {
      throw miss(inode, () -> loadXattrs(inode));
    }
    return inode.xattrs;
  }

  /** Replaces the extended attributes of an inode. The caller must call {@link #changed}. */
  public void setXattrs(Inode inode, Xattrs xattrs) {
    inode.xattrs = xattrs;
    inode.update(each -> each.setXattrBytes(xattrs.sizeBytes()));
    entries.touch(inode);
  }

  /** Adds an inode that this mount has created. The caller must call {@link #changed}. */
  public Inode add(Attributes attributes) {
    Inode inode = entries.addIfAbsent(attributes);
    if (inode.isDirectory()) {
      inode.directory().scanned(ByteString.EMPTY, null);
    }
    return inode;
  }

  /** Makes a name refer to an inode, or removes it if that is null, by a change in the journal. */
  public void setName(Inode parent, ByteString name, @Nullable Inode target, long sequence) {
    entries.putName(parent, nameOf(name, target), sequence);
    if (target != null && target.isDirectory()) {
      target.directory().parent = parent.number();
    }
  }

  /** Keeps an inode cached until a change in the journal is committed. */
  public void changed(Inode inode, long sequence) {
    inode.sequence = Math.max(inode.sequence, sequence);
  }

  /**
   * The next names of a directory, in byte order; empty only at its end. May block, and must be
   * called without the lock.
   */
  public List<DirectoryName> list(long number, ByteString after) {
    Inode inode =
        run(
            () -> {
              Inode found = inode(number);
              found.pin();
              return found;
            });
    try {
      List<DirectoryName> known =
          run(
              () ->
                  inode.isRemoved() ? List.of() : inode.directory().listIfKnown(after, PAGE_NAMES));
      return known != null ? known : loadNames(inode, after);
    } finally {
      unpin(inode);
    }
  }

  /** A miss whose loader needs an inode to stay cached. */
  private CacheMiss miss(Inode inode, Runnable loader) {
    inode.pin();
    return new CacheMiss(
        () -> {
          try {
            loader.run();
          } finally {
            unpin(inode);
          }
        });
  }

  private synchronized void unpin(Inode inode) {
    inode.unpin();
  }

  private void loadXattrs(Inode inode) {
    load(
        () -> source.xattrs(inode.number()),
        found -> {
          if (inode.xattrs == null) {
            inode.xattrs = found;
          }
          return found;
        });
  }

  private void loadInode(long number) {
    boolean isCached =
        load(
            () -> source.attributes(number),
            found -> (found == null ? entries.inode(number) : entries.addIfAbsent(found)) != null);
    if (!isCached) {
      throw ErrorCode.NO_ENTRY.exception("inode " + number + " does not exist");
    }
  }

  /**
   * Reads the first page of a directory in place of a first lookup, which completes a small
   * directory. Each later lookup scans one more page, so that a large directory soon needs no
   * requests either. Once the cache is half full, only missing names do that: their pages save
   * requests even after eviction.
   */
  private void loadName(Inode parent, ByteString name) {
    Directory directory = parent.directory();
    ByteString scanFrom = scanPosition(directory);
    boolean isFirst = scanFrom != null && scanFrom.isEmpty();
    boolean isFound =
        !isFirst
            && load(
                () -> source.lookup(parent.number(), name),
                found -> {
                  addIfAbsent(parent, name, found);
                  return found != null;
                });
    if (scanFrom != null && (!isFound || hasRoomToPrefetch())) {
      loadPage(parent, scanFrom);
    }
  }

  private synchronized boolean hasRoomToPrefetch() {
    return entries.heapBytes() < entries.allowedBytes() / 2;
  }

  /** Null if the scan is complete. */
  private synchronized @Nullable ByteString scanPosition(Directory directory) {
    return directory.isScanned() ? null : directory.scannedTo();
  }

  /** Afterwards a name of the directory is cached, or it is known to be empty. */
  private void loadUntilName(Inode inode) {
    long before = sequenceOf(inode);
    if (loadNames(inode, ByteString.EMPTY).isEmpty()) {
      synchronized (this) {
        if (inode.sequence == before) {
          inode.directory().scanned(ByteString.EMPTY, null);
        }
      }
    }
  }

  private synchronized long sequenceOf(Inode inode) {
    return inode.sequence;
  }

  /** Skips pages in which every name has an uncommitted removal. */
  private List<DirectoryName> loadNames(Inode inode, ByteString after) {
    Page page = loadPage(inode, after);
    while (page.names().isEmpty() && page.last() != null) {
      page = loadPage(inode, page.last());
    }
    return page.names();
  }

  /**
   * @param last where the page ends on the cluster; null at the end of the directory
   */
  private record Page(List<DirectoryName> names, @Nullable ByteString last) {}

  private Page loadPage(Inode inode, ByteString after) {
    return load(
        () -> source.list(inode.number(), after, PAGE_NAMES),
        response -> {
          Directory directory = inode.directory();
          List<DirectoryEntry> stored = response.getEntriesList();
          stored.forEach(entry -> addIfAbsent(inode, entry.getName(), entry.getAttributes()));
          if (directory.parent == 0) {
            directory.parent = response.getParent();
          }
          ByteString last = response.getMore() ? stored.getLast().getName() : null;
          directory.scanned(after, last);
          return new Page(directory.list(after, last, PAGE_NAMES), last);
        });
  }

  private void addIfAbsent(Inode parent, ByteString name, @Nullable Attributes found) {
    Inode target = found == null ? null : entries.addIfAbsent(found);
    Directory.Name cached = parent.directory().get(name);
    if (cached == null) {
      entries.putName(parent, nameOf(name, target), 0);
    } else {
      entries.touch(cached);
    }
  }

  private static DirectoryName nameOf(ByteString name, @Nullable Inode target) {
    return target == null
        ? new DirectoryName(name, 0, 0)
        : new DirectoryName(name, target.number(), target.attributes().getMode());
  }

  /** Sends a request without the lock, and merges its response under the lock. */
  private <R extends @Nullable Object, T> T load(Supplier<R> request, Function<R, T> merge) {
    long sequence;
    synchronized (this) {
      sequence = committedSequence.getAsLong();
      requests.merge(sequence, 1, Integer::sum);
    }
    try {
      R response = request.get();
      synchronized (this) {
        return merge.apply(response);
      }
    } finally {
      synchronized (this) {
        requests.computeIfPresent(sequence, (unused, count) -> count == 1 ? null : count - 1);
      }
    }
  }
}

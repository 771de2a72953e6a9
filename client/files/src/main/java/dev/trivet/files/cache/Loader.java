package dev.trivet.files.cache;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.ReadSharedResponse;
import dev.trivet.xattr.Xattrs;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Fills the cache from the cluster. Requests are sent without the cache's lock, and responses
 * merged under it. A response may have to be discarded, so the caller looks in the cache again.
 * Inodes that are passed in must be pinned.
 */
final class Loader {
  static final int PAGE_NAMES = 256;

  private interface Merge<T extends @Nullable Object> {
    /** See {@link FeedUpdates#merge}. */
    T apply(ReadSharedResponse response, long readAt, long settled);
  }

  /**
   * @param last where the page ends on the cluster; null at the end of the directory
   */
  private record Page(NamePage cached, @Nullable ByteString last) {}

  private final Object lock;
  private final Entries entries;
  private final FeedUpdates feed;
  private final Function<ReadSharedRequest.Builder, ReadSharedResponse> reads;
  private final LongSupplier committedSequence;

  /** For the requests in flight: the committed sequence number when each was sent, and a count. */
  @GuardedBy("lock") private final NavigableMap<Long, Integer> requests = new TreeMap<>();

  Loader(
      Object lock,
      Entries entries,
      FeedUpdates feed,
      Function<ReadSharedRequest.Builder, ReadSharedResponse> reads,
      LongSupplier committedSequence) {
    this.lock = lock;
    this.entries = entries;
    this.feed = feed;
    this.reads = reads;
    this.committedSequence = committedSequence;
  }

  boolean isLoading() {
    synchronized (lock) {
      return !requests.isEmpty();
    }
  }

  /** The last queued change that every response from now on includes. */
  long includedSequence() {
    synchronized (lock) {
      return requests.isEmpty() ? committedSequence.getAsLong() : requests.firstKey();
    }
  }

  /** Returns false if the inode does not exist. */
  boolean loadInode(long number) {
    return load(
        about(number),
        (response, readAt, settled) -> {
          if (response.hasAttributes()) {
            feed.merge(response.getAttributes(), readAt, settled);
            return true;
          }
          Inode cached = entries.inode(number);
          return cached != null && cached.validUntil == Inode.CURRENT;
        });
  }

  void loadXattrs(Inode inode) {
    load(
        about(inode.number()).setXattrs(true),
        (response, readAt, settled) -> {
          if (inode.xattrsValidUntil < readAt) {
            inode.xattrs = Xattrs.of(response.getXattrs().getXattrsList());
            inode.xattrsValidUntil = feed.validity(inode.number(), readAt);
          }
          return inode;
        });
  }

  /**
   * Reads the first page of a directory in place of a first lookup, which completes a small
   * directory. Each later lookup scans one more page, so that a large directory soon needs no
   * requests either. Once the cache is half full, only missing names do that: their pages save
   * requests even after eviction.
   */
  void loadName(Inode parent, ByteString name) {
    ByteString scanFrom;
    synchronized (lock) {
      scanFrom = parent.directory().isScanned() ? null : parent.directory().scannedTo();
    }
    boolean isFirst = scanFrom != null && scanFrom.isEmpty();
    boolean isFound = !isFirst && lookUp(parent, name);
    if (scanFrom != null && (!isFound || hasRoomToPrefetch())) {
      loadPage(parent, scanFrom);
    }
  }

  private boolean lookUp(Inode parent, ByteString name) {
    return load(
        about(parent.number()).setName(name),
        (response, readAt, settled) -> {
          if (response.hasAttributes()) {
            feed.merge(response.getAttributes(), readAt, settled);
          }
          if (feed.prepareNames(parent, readAt)) {
            addIfAbsent(parent, name, response.getAttributes());
          }
          return response.hasAttributes();
        });
  }

  /** Reads a name together with its inode. The result must include this mount's own changes. */
  void loadOvertaken(Inode parent, ByteString name, OvertakenLookups.Lookup lookup) {
    load(
        about(parent.number()).setName(name),
        (response, readAt, settled) -> {
          if (response.hasAttributes()) {
            feed.merge(response.getAttributes(), readAt, settled);
          }
          if (parent.sequence <= settled) {
            lookup.found = response.getAttributes().getInode();
            lookup.readAt = readAt;
          }
          return lookup;
        });
  }

  private boolean hasRoomToPrefetch() {
    synchronized (lock) {
      return entries.heapBytes() < entries.allowedBytes() / 2;
    }
  }

  /** Loads until a name of the directory is cached, or it is known to be empty. */
  void loadUntilName(Inode inode) {
    long sequence;
    long position;
    synchronized (lock) {
      sequence = inode.sequence;
      position = feed.position();
    }
    NamePage first = loadNames(inode, ByteString.EMPTY);
    synchronized (lock) {
      if (first != null
          && first.names().isEmpty()
          && inode.sequence == sequence
          && feed.validity(inode.number(), position) == Inode.CURRENT) {
        inode.directory().scanned(ByteString.EMPTY, null);
      }
    }
  }

  /**
   * Skips pages in which every name has an uncommitted removal. Null if a response was discarded.
   */
  @Nullable NamePage loadNames(Inode inode, ByteString after) {
    Page page = loadPage(inode, after);
    while (page != null && page.cached().names().isEmpty() && page.last() != null) {
      page = loadPage(inode, page.last());
    }
    return page == null ? null : page.cached();
  }

  void loadParent(Inode inode) {
    loadPage(inode, ByteString.EMPTY);
  }

  private @Nullable Page loadPage(Inode inode, ByteString after) {
    return this.<@Nullable Page>load(
        about(inode.number()).setListAfter(after),
        (response, readAt, settled) -> {
          if (!feed.prepareNames(inode, readAt)) {
            return null;
          }
          for (DirectoryEntry entry : response.getEntriesList()) {
            if (!entry.getIsDelegated()) {
              feed.merge(entry.getAttributes(), readAt, settled);
            }
            addIfAbsent(inode, entry.getName(), entry.getAttributes());
          }
          Directory directory = inode.directory();
          if (directory.parent == 0) {
            // A directory that is gone is its own parent.
            directory.parent = response.getParent() == 0 ? inode.number() : response.getParent();
          }
          ByteString last =
              response.getMore() ? response.getEntriesList().getLast().getName() : null;
          directory.scanned(after, last);
          return new Page(directory.list(after, last, PAGE_NAMES), last);
        });
  }

  /**
   * Also completes a name from the feed, which lacks the type. Inode 0 stands for a missing name.
   */
  private void addIfAbsent(Inode parent, ByteString name, Attributes found) {
    Directory.Name cached = parent.directory().get(name);
    if (cached == null || (cached.value.mode() == 0 && cached.value.inode() == found.getInode())) {
      entries.putName(parent, new DirectoryName(name, found.getInode(), found.getMode()), 0);
    } else {
      entries.touch(cached);
    }
  }

  private static ReadSharedRequest.Builder about(long inode) {
    return ReadSharedRequest.newBuilder().setInode(inode);
  }

  private <T extends @Nullable Object> T load(ReadSharedRequest.Builder request, Merge<T> merge) {
    long sequence;
    synchronized (lock) {
      sequence = committedSequence.getAsLong();
      requests.merge(sequence, 1, Integer::sum);
    }
    try {
      ReadSharedResponse response = reads.apply(request);
      synchronized (lock) {
        return merge.apply(response, response.getFeed().getPosition(), sequence);
      }
    } finally {
      synchronized (lock) {
        requests.computeIfPresent(sequence, (_, count) -> count == 1 ? null : count - 1);
      }
    }
  }
}

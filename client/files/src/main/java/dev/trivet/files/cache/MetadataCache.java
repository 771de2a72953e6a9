package dev.trivet.files.cache;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.ReadSharedResponse;
import dev.trivet.proto.sharing.VolumeChange;
import dev.trivet.xattr.Xattrs;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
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
 * is missing from the cache is current in any response, and loading only adds missing entries. For
 * what other mounts change, see {@link FeedUpdates}.
 */
public final class MetadataCache {
  private static final int MAX_PATH = 32;

  private final LongSupplier committedSequence;
  private final LongConsumer awaitCommit;
  private final Entries entries;
  private final FeedUpdates feed;
  private final Loader loader;
  private final LongFunction<RuntimeException> whenGone;

  /** The running body may use what was right at this position of the feed, or later. */
  private long neededPosition;

  /** Of the running body. */
  private OvertakenLookups overtaken = new OvertakenLookups();

  private long lastProposal;

  /**
   * @param committedSequence the queue's last committed sequence number; must not block
   */
  public MetadataCache(MetadataSource source, LongSupplier committedSequence, long limitBytes) {
    this(
        new SourceReads(source),
        committedSequence,
        sequence -> {},
        MetadataCache::gone,
        limitBytes);
  }

  /**
   * Creates the cache of a shared volume.
   *
   * @param reads completes and sends a request; returns when the feed is applied up to the response
   * @param awaitCommit waits until a queued change is committed or rejected
   * @param whenGone the error for an inode that no longer exists
   */
  public MetadataCache(
      Function<ReadSharedRequest.Builder, ReadSharedResponse> reads,
      LongSupplier committedSequence,
      LongConsumer awaitCommit,
      LongFunction<RuntimeException> whenGone,
      long limitBytes) {
    this.committedSequence = committedSequence;
    this.awaitCommit = awaitCommit;
    this.entries = new Entries(limitBytes);
    this.feed = new FeedUpdates(entries);
    this.loader = new Loader(this, entries, feed, reads, committedSequence);
    this.whenGone = whenGone;
    LockOrder.register(LockRank.CACHE, this);
  }

  /**
   * Runs a body under the lock, as often as needed for it to find everything cached. The body must
   * do all its lookups before its first change.
   */
  public <T extends @Nullable Object> T run(Supplier<T> body) {
    assert LockOrder.mayTake(LockRank.CACHE);
    long began = Long.MAX_VALUE;
    OvertakenLookups lookups = new OvertakenLookups();
    while (true) {
      try {
        synchronized (this) {
          began = Math.min(began, feed.position());
          neededPosition = began;
          overtaken = lookups;
          lookups.isUsed = false;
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

  /**
   * For a body to throw: it is run again after a step that may block, which runs without the lock.
   */
  public static RuntimeException retryAfter(Runnable step) {
    return new CacheMiss(step);
  }

  /** Evicts what exceeds the limit, which falls when other mounts need the budget. */
  public synchronized void trim() {
    entries.trim(loader.includedSequence());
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
   * An inode, which may be one that was removed recently. If it is gone, the run fails with
   * NO_ENTRY, or on a shared volume with the error that the constructor got.
   */
  public Inode inode(long number) {
    Inode inode = entries.inode(number);
    if (inode == null || inode.validUntil < neededPosition) {
      throw missingInode(
          number,
          () -> {
            throw whenGone.apply(number);
          });
    }
    return inode;
  }

  /** As {@link #inode}, for a caller that does not need current attributes. Fails with NO_ENTRY. */
  public Inode reference(long number) {
    Inode inode = entries.inode(number);
    if (inode == null || inode.validUntil == Inode.NEVER) {
      throw missingInode(
          number,
          () -> {
            throw gone(number);
          });
    }
    return inode;
  }

  /** The cluster's attributes cannot replace ones that stand for uncommitted entries. */
  private CacheMiss missingInode(long number, Runnable ifGone) {
    Inode outdated = entries.peek(number);
    long sequence = outdated == null ? 0 : outdated.sequence;
    if (sequence > committedSequence.getAsLong()) {
      return new CacheMiss(() -> awaitCommit.accept(sequence));
    }
    return new CacheMiss(() -> {
      if (!loader.loadInode(number)) {
        ifGone.run();
      }
    });
  }

  private static RuntimeException gone(long number) {
    return ErrorCode.NO_ENTRY.exception("inode " + number + " does not exist");
  }

  /**
   * Whether the cache knows an inode's state at the end of the queue, as accepting a change
   * requires.
   */
  public boolean isSettled(Inode inode) {
    return inode.validUntil == Inode.CURRENT
        && inode.proposedSequence <= committedSequence.getAsLong();
  }

  /**
   * Repeats the run until an inode {@link #isSettled}. The rest of the body sees nothing outdated.
   */
  public void requireSettled(Inode inode) {
    if (overtaken.isUsed) {
      overtaken.clear();
      throw new CacheMiss(() -> {});
    }
    neededPosition = feed.position();
    if (!isSettled(inode)) {
      long proposed = inode.proposedSequence;
      if (proposed > committedSequence.getAsLong()) {
        throw new CacheMiss(() -> awaitCommit.accept(proposed));
      }
      inode(inode.number());
    }
  }

  /** A proposal in the queue may change an inode, which stays cached until it is decided. */
  public void proposed(Inode inode, long sequence) {
    inode.proposedSequence = sequence;
    lastProposal = sequence;
  }

  /** Applies the next change of a shared volume's feed. */
  public synchronized void apply(VolumeChange change) {
    long committed = committedSequence.getAsLong();
    feed.apply(change, committed, loader.isLoading() || lastProposal > committed);
    trim();
  }

  /** Replaces outdated attributes by those at an applied position of the feed. */
  public synchronized void refresh(Attributes stored, long position) {
    if (entries.peek(stored.getInode()) != null) {
      feed.merge(stored, position, committedSequence.getAsLong());
    }
  }

  /** Takes an inode's attributes from the result of a proposal, whose change has been applied. */
  public void decided(Attributes stored, long position, long sequence) {
    feed.merge(stored, position, sequence);
    Inode inode = entries.peek(stored.getInode());
    if (inode != null && inode.proposedSequence == sequence) {
      inode.proposedSequence = 0;
    }
  }

  /**
   * As {@link #decided}, for an inode that the proposal has created. A directory is known to be
   * empty.
   */
  public void created(Attributes stored, long position) {
    if (entries.peek(stored.getInode()) == null
        && feed.validity(stored.getInode(), position) == Inode.CURRENT) {
      add(stored);
    }
  }

  /** Whether the queue has no uncommitted entry for an inode. */
  public synchronized boolean isCommitted(long number) {
    Inode inode = entries.peek(number);
    return inode == null || inode.keptUntil() <= committedSequence.getAsLong();
  }

  /** Whether an inode is cached, and programs see it with exactly these attributes. */
  public synchronized boolean hasAttributes(Attributes attributes) {
    Inode inode = entries.peek(attributes.getInode());
    return inode != null && inode.visibleAttributes().equals(attributes);
  }

  /** A directory and then its nearest ancestors, as far as they are cached. */
  public synchronized List<Long> pathOf(long directory) {
    List<Long> path = new ArrayList<>();
    for (long next = directory; next != 0 && !path.contains(next) && path.size() < MAX_PATH; ) {
      path.add(next);
      Inode inode = entries.peek(next);
      next = inode == null || !inode.isDirectory() ? 0 : inode.directory().parent;
    }
    return path;
  }

  /** Whether a name is cached and refers to an inode. */
  public synchronized boolean hasName(long parent, ByteString name, long number) {
    Inode directory = entries.peek(parent);
    Directory.Name entry = directory == null ? null : directory.directory().get(name);
    return entry != null && entry.value.inode() == number;
  }

  /** The last known attributes of a directory, if the cache knows that it lacks a name. */
  public synchronized @Nullable Attributes directoryWithout(long parent, ByteString name) {
    Inode inode = entries.peek(parent);
    if (inode == null || inode.validUntil == Inode.NEVER) {
      return null;
    }
    Directory.Name entry = inode.directory().get(name);
    boolean isMissing = entry == null ? inode.directory().excludes(name) : entry.value.inode() == 0;
    return isMissing ? inode.attributes() : null;
  }

  /** The inode that a name refers to; null if there is no such name. */
  public @Nullable Inode find(Inode parent, ByteString name) {
    Directory directory = parent.directory();
    Directory.Name entry = directory.get(name);
    if (entry == null) {
      if (parent.isRemoved() || directory.excludes(name)) {
        return null;
      }
      throw miss(parent, () -> loader.loadName(parent, name));
    }
    entries.touch(entry);
    if (entry.value.inode() == 0) {
      return null;
    }
    long number = entry.value.inode();
    Inode inode = entries.inode(number);
    if (inode == null || inode.validUntil < neededPosition) {
      return findOvertaken(parent, name, number);
    }
    if (inode.isDirectory()) {
      inode.directory().parent = parent.number();
    }
    return inode;
  }

  /** For a name whose inode is not cached: what it referred to earlier in this run, or a miss. */
  private @Nullable Inode findOvertaken(Inode parent, ByteString name, long number) {
    OvertakenLookups.Lookup lookup = overtaken.of(parent, name);
    if (lookup.readAt >= neededPosition) {
      Inode found = entries.inode(lookup.found);
      if (lookup.found == 0 || (found != null && found.validUntil >= neededPosition)) {
        overtaken.isUsed = true;
        return found;
      }
    }
    boolean isReplaced = lookup.missed != 0 && lookup.missed != number;
    lookup.missed = number;
    if (isReplaced) {
      throw miss(parent, () -> loader.loadOvertaken(parent, name, lookup));
    }
    // If another mount has removed the inode, the response also brings the change of its name.
    throw missingInode(
        number,
        () -> {
          if (hasName(parent.number(), name, number)) {
            throw gone(number);
          }
        });
  }

  /** What a name refers to; null unless it exists, and is cached and current. Never waits. */
  public synchronized @Nullable Attributes lookUpCached(long parent, ByteString name) {
    Inode directory = entries.inode(parent);
    Directory.Name entry =
        directory == null || directory.validUntil != Inode.CURRENT || !directory.isDirectory()
            ? null
            : directory.directory().get(name);
    Inode inode = entry == null ? null : entries.inode(entry.value.inode());
    if (entry == null || inode == null || inode.validUntil != Inode.CURRENT) {
      return null;
    }
    entries.touch(entry);
    return inode.visibleAttributes();
  }

  /** The inode of a listed name, if the name still refers to it and both are cached. */
  public @Nullable Inode peek(Inode parent, DirectoryName listed) {
    Directory.Name entry = parent.directory().get(listed.name());
    Inode inode =
        entry != null && entry.value.inode() == listed.inode()
            ? entries.inode(listed.inode())
            : null;
    return inode != null && inode.validUntil == Inode.CURRENT ? inode : null;
  }

  public boolean isEmpty(Inode inode) {
    Directory directory = inode.directory();
    if (directory.hasExistingName()) {
      return false;
    }
    if (directory.listIfKnown(ByteString.EMPTY, 1) != null) {
      return true;
    }
    throw miss(inode, () -> loader.loadUntilName(inode));
  }

  /** The number of a directory's parent; the root is its own parent. */
  public long parent(Inode inode) {
    long parent = inode.directory().parent;
    if (parent == 0 && !inode.isRemoved()) {
      throw miss(inode, () -> loader.loadParent(inode));
    }
    return parent == 0 ? inode.number() : parent;
  }

  /** The extended attributes of an inode. If it has none, they are known without a request. */
  public Xattrs xattrs(Inode inode) {
    if (inode.attributes().getXattrBytes() == 0) {
      return Xattrs.NONE;
    }
    if (inode.xattrs == null || inode.xattrsValidUntil < neededPosition) {
      throw miss(inode, () -> loader.loadXattrs(inode));
    }
    return inode.xattrs;
  }

  /** Replaces the extended attributes of an inode. The caller must call {@link #changed}. */
  public void setXattrs(Inode inode, Xattrs xattrs) {
    inode.xattrs = xattrs;
    inode.xattrsValidUntil = Inode.CURRENT;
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

  /** Makes a name refer to an inode, or removes it if that is null, by a change in the queue. */
  public void setName(Inode parent, ByteString name, @Nullable Inode target, long sequence) {
    entries.putName(parent, nameOf(name, target), sequence);
    entries.countAdditions(parent.number(), target == null ? 0 : 1);
    if (target != null && target.isDirectory()) {
      target.directory().parent = parent.number();
    }
  }

  /** Keeps an inode cached until a change in the queue is committed. */
  public void changed(Inode inode, long sequence) {
    inode.sequence = Math.max(inode.sequence, sequence);
  }

  /** The names of a directory. Must be read without the lock. */
  public Listing.Source names(long directory) {
    return new Listing.Source() {
      @Override
      public NamePage list(ByteString after) {
        return page(directory, after);
      }

      @Override
      public long additions() {
        return entries.additions(directory);
      }
    };
  }

  private NamePage page(long number, ByteString after) {
    while (true) {
      Inode inode =
          run(() -> {
            Inode found = reference(number);
            found.pin();
            return found;
          });
      try {
        NamePage known = listIfKnown(inode, after);
        NamePage names = known != null ? known : loader.loadNames(inode, after);
        if (names != null) {
          trim();
          return names;
        }
      } finally {
        unpin(inode);
      }
    }
  }

  private synchronized @Nullable NamePage listIfKnown(Inode inode, ByteString after) {
    NamePage page =
        inode.isRemoved() ? NamePage.END : inode.directory().listIfKnown(after, Loader.PAGE_NAMES);
    boolean lacksTypes =
        feed.position() > 0
            && page != null
            && page.names().stream().anyMatch(each -> each.mode() == 0);
    return lacksTypes ? null : page;
  }

  /** A miss whose loader needs an inode to stay cached. */
  private CacheMiss miss(Inode inode, Runnable loader) {
    inode.pin();
    return new CacheMiss(() -> {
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

  private static DirectoryName nameOf(ByteString name, @Nullable Inode target) {
    return target == null
        ? new DirectoryName(name, 0, 0)
        : new DirectoryName(name, target.number(), target.attributes().getMode());
  }
}

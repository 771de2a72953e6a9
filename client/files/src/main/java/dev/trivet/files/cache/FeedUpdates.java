package dev.trivet.files.cache;

import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.sharing.NameChange;
import dev.trivet.proto.sharing.VolumeChange;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;

/**
 * Applies the feed of a shared volume to the cache, and merges responses that its changes may have
 * overtaken. Guarded by the cache's lock.
 *
 * <p>The feed says what each name has become, so names stay current. Of attributes it says only
 * that they have changed. They are then kept with the last position at which they were right, for
 * the calls that began before it. A call therefore ends even if every response is overtaken. For a
 * name that gets new inodes meanwhile, see {@link OvertakenLookups}.
 */
final class FeedUpdates {
  private static final int MAX_RECENT_BYTES = 64 << 10;

  private final Entries entries;

  /** All applied changes after {@code forgotten}. */
  private final Deque<VolumeChange> recent = new ArrayDeque<>();

  private long recentBytes;
  private long forgotten;
  private long position;

  FeedUpdates(Entries entries) {
    this.entries = entries;
  }

  /** Of the last applied change; always 0 on an exclusive volume. */
  long position() {
    return position;
  }

  /**
   * @param committed the queue's last committed entry
   * @param mayOvertake whether a response is awaited
   */
  void apply(VolumeChange change, long committed, boolean mayOvertake) {
    position = change.getPosition();
    change.getNamesList().forEach(this::applyName);
    Set<Long> offered = Set.copyOf(change.getOfferedList());
    for (long number : change.getInodesList()) {
      Inode inode = entries.peek(number);
      if (inode == null) {
        continue;
      }
      if (offered.contains(number) && !change.getIsOwn()) {
        withdraw(inode);
      } else if (!offered.contains(number) || inode.proposedSequence > committed) {
        outdate(inode, position - 1);
      }
    }
    recent.add(change);
    recentBytes += change.getSerializedSize();
    while (recentBytes > (mayOvertake ? MAX_RECENT_BYTES : 0)) {
      VolumeChange oldest = recent.removeFirst();
      recentBytes -= oldest.getSerializedSize();
      forgotten = oldest.getPosition();
    }
  }

  private void applyName(NameChange name) {
    entries.countAdditions(name.getParent(), name.getInode() == 0 ? 0 : 1);
    Inode parent = entries.peek(name.getParent());
    if (parent != null && parent.validUntil != Inode.NEVER) {
      put(parent, name);
    }
    Inode target = entries.peek(name.getInode());
    if (target != null && target.isDirectory()) {
      target.directory().parent = name.getParent();
    }
  }

  private void put(Inode parent, NameChange name) {
    entries.putName(parent, new DirectoryName(name.getName(), name.getInode(), 0), 0);
  }

  private static void outdate(Inode inode, long validUntil) {
    inode.validUntil = Math.min(inode.validUntil, validUntil);
    inode.xattrsValidUntil = Math.min(inode.xattrsValidUntil, validUntil);
  }

  /** The changes of an owner are not in the feed, so nothing of its inode may be kept. */
  private void withdraw(Inode inode) {
    outdate(inode, Inode.NEVER);
    if (inode.isDirectory()) {
      entries.clearNames(inode);
      entries.countAdditions(inode.number(), Listing.MAX_SCOUTED_PAGES);
    }
  }

  /** The validity of what was read about an inode at a position. */
  long validity(long inode, long readAt) {
    if (readAt >= position) {
      return Inode.CURRENT;
    }
    if (readAt < forgotten) {
      return Inode.NEVER;
    }
    long validUntil = Inode.CURRENT;
    for (VolumeChange change : after(readAt)) {
      if (!change.getIsOwn() && change.getOfferedList().contains(inode)) {
        return Inode.NEVER;
      }
      if (change.getInodesList().contains(inode)) {
        validUntil = change.getPosition() - 1;
      }
    }
    return validUntil;
  }

  /** Newest first. */
  private List<VolumeChange> after(long readAt) {
    return recent.reversed().stream().takeWhile(change -> change.getPosition() > readAt).toList();
  }

  /**
   * Caches attributes unless later ones are cached.
   *
   * @param settled the last queued change that they include, and whose file data has left the
   *     buffers
   */
  void merge(Attributes stored, long readAt, long settled) {
    Inode cached = entries.inode(stored.getInode());
    if (cached != null && (cached.validUntil >= readAt || cached.sequence > settled)) {
      return;
    }
    long validUntil = validity(stored.getInode(), readAt);
    if (validUntil != Inode.NEVER) {
      Inode inode = cached == null ? entries.addIfAbsent(stored) : cached;
      inode.replace(stored);
      inode.validUntil = validUntil;
    }
  }

  /**
   * Makes sure that every name which has changed since a read of a directory is cached, so that the
   * response only has to add the missing ones. Returns false if it must be discarded.
   */
  boolean prepareNames(Inode directory, long readAt) {
    if (directory.validUntil == Inode.NEVER
        || validity(directory.number(), readAt) == Inode.NEVER) {
      return false;
    }
    for (VolumeChange change : after(readAt)) {
      for (NameChange name : change.getNamesList().reversed()) {
        if (name.getParent() == directory.number()
            && directory.directory().get(name.getName()) == null) {
          put(directory, name);
        }
      }
    }
    return true;
  }
}

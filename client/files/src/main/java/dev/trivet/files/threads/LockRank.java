package dev.trivet.files.threads;

/**
 * The locks of a mount, in the order in which a thread may take them. {@link LockOrder} checks it.
 * A monitor that is not listed guards only its own fields, and takes none of these for the first
 * time.
 */
public enum LockRank {
  /** Held during a change that takes space, which may wait for a return. */
  ADMISSION,

  /** Held until a reservation of inode numbers is committed. */
  INODE_NUMBERS,

  /** Held while ownership is given up, which includes a write-back and a commit. */
  RETURNS,

  /** Held while a file's locks change. Only {@code FileLocks.becomeAlone} takes several. */
  FILE_LOCKS,

  /** Held while the mount reports its locks for a new epoch. */
  LOCK_REPORTS,

  /** Held while a numbered update is in flight. */
  UPDATES,

  /** Held while a command is sent ahead, which does not block. */
  COMMANDS,

  /** Held while the feed is applied. No request is made under this lock or a later one. */
  FOLLOWER,

  /** The monitors of what the front end caches, and of the leases on its names. */
  FRONT_END,

  /** The cache's monitor, which also guards the open files. */
  CACHE,

  CHANGE_QUEUE
}

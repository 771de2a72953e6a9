package dev.trivet.mount;

/** What {@link DelegationProgram} checks. A failure's message starts with one of these names. */
enum DelegationInvariant {
  /** While an owner uses an inode, no other mount caches, opens or locks it. */
  OWNER_IS_ONLY_USER,
  /** A mount accepts only changes of inodes that it owns. */
  ACCEPTS_ONLY_OWNED,
  /** A return follows all earlier changes of its mount, and a crash leaves a prefix of them. */
  RETURN_FOLLOWS_CHANGES,
  /** Ownership ends by a committed return, or after the session's end and its journal's replay. */
  ENDS_BY_RETURN_OR_REPLAY,
  /** A mount responds only while its lease is certainly live. */
  RESPONDS_ONLY_WITH_LEASE,
  /** What the five above are for: every call has the result that one file system would give. */
  AGREES_WITH_MODEL;

  void require(boolean holds, String violation) {
    if (!holds) {
      throw new AssertionError(this + ": " + violation);
    }
  }
}

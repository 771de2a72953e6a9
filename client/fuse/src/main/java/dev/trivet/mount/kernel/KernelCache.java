package dev.trivet.mount.kernel;

/** The kernel's cache of a mount. An inode that the kernel does not know is ignored. */
public interface KernelCache {
  /** Makes the kernel ask for an inode's attributes and ACLs again. Does not block. */
  void dropAttributes(long inode);

  /**
   * Also drops the file's pages from an offset on.
   *
   * @deprecated It waits uninterruptibly for the requests that hold them, so a process that is
   *     killed meanwhile never ends.
   */
  @Deprecated
  void dropPages(long inode, long offset);
}

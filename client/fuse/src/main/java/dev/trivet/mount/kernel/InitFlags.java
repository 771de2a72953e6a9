package dev.trivet.mount.kernel;

/** The flags that are requested when the protocol is negotiated ({@code FUSE_INIT}). */
final class InitFlags {
  static final int MAJOR = 7;

  /** Linux 5.10. {@link DirtyPages} needs its {@code close_range}. */
  static final int OLDEST_MINOR = 32;

  static final int NEWEST_MINOR = 45;

  private static final int FUSE_ASYNC_READ = 1;
  private static final int FUSE_BIG_WRITES = 1 << 5;
  private static final int FUSE_DONT_MASK = 1 << 6;
  private static final int FUSE_DO_READDIRPLUS = 1 << 13;
  private static final int FUSE_READDIRPLUS_AUTO = 1 << 14;
  private static final int FUSE_ASYNC_DIO = 1 << 15;
  private static final int FUSE_PARALLEL_DIROPS = 1 << 18;
  private static final int FUSE_POSIX_ACL = 1 << 20;
  private static final int FUSE_MAX_PAGES = 1 << 22;
  private static final int FUSE_CACHE_SYMLINKS = 1 << 23;

  /** Without it the kernel asks for {@code security.capability} before every write. */
  private static final int FUSE_HANDLE_KILLPRIV_V2 = 1 << 28;

  static final int FUSE_SETXATTR_EXT = 1 << 29;

  /** A second word of flags follows. Linux 5.17. */
  static final int FUSE_INIT_EXT = 1 << 30;

  /** In the second word: a handle that bypasses the page cache can be mapped. Linux 6.6. */
  private static final int FUSE_DIRECT_IO_ALLOW_MMAP = 1 << 4;

  /** In the second word: the mount can be id-mapped. Linux 6.12. See {@link Request#uid}. */
  private static final int FUSE_ALLOW_IDMAP = 1 << 8;

  /** In the second word: sync(2) and syncfs(2) reach the mount. Protocol 7.47. */
  private static final int FUSE_HAS_SYNCFS = 1 << 11;

  static final int WANTED_IN_SECOND_WORD =
      FUSE_DIRECT_IO_ALLOW_MMAP | FUSE_ALLOW_IDMAP | FUSE_HAS_SYNCFS;

  /** FUSE_POSIX_LOCKS and FUSE_FLOCK_LOCKS. Without them the kernel keeps locks itself. */
  static final int LOCKS = (1 << 1) | (1 << 10);

  /**
   * Not FUSE_WRITEBACK_CACHE: the mount coalesces writes itself and must know of them when it is
   * fenced.
   */
  static final int WANTED =
      FUSE_ASYNC_READ
          | FUSE_BIG_WRITES
          | FUSE_DO_READDIRPLUS
          | FUSE_READDIRPLUS_AUTO
          | FUSE_ASYNC_DIO
          | FUSE_PARALLEL_DIROPS
          | FUSE_DONT_MASK
          | FUSE_POSIX_ACL
          | FUSE_HANDLE_KILLPRIV_V2
          | FUSE_SETXATTR_EXT
          | FUSE_INIT_EXT
          | FUSE_MAX_PAGES
          | FUSE_CACHE_SYMLINKS;

  private InitFlags() {}
}

package dev.trivet.files.posix;

/** The flags of open(2). */
public record OpenFlags(int bits) {
  private static final int O_ACCMODE = 3;
  private static final int O_WRONLY = 1;
  private static final int O_EXCL = 0200;
  private static final int O_TRUNC = 01000;
  private static final int O_APPEND = 02000;

  /** O_SYNC contains it. */
  private static final int O_DSYNC = 010000;

  /** Its values on x86-64 and on arm64. On each, the other bit is O_DIRECTORY. */
  private static final int O_DIRECT = 040000 | 0200000;

  public boolean reads() {
    return (bits & O_ACCMODE) != O_WRONLY;
  }

  public boolean writes() {
    return (bits & O_ACCMODE) != 0;
  }

  public boolean isExclusive() {
    return (bits & O_EXCL) != 0;
  }

  public boolean truncates() {
    return (bits & O_TRUNC) != 0;
  }

  public boolean appends() {
    return (bits & O_APPEND) != 0;
  }

  public boolean isSynchronous() {
    return (bits & O_DSYNC) != 0;
  }

  public boolean isDirect() {
    return (bits & O_DIRECT) != 0;
  }
}

package dev.trivet.files.posix;

/** An error raised by the mount itself. */
public final class ErrnoException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int errno;

  /**
   * @param errno positive, as in {@link dev.trivet.errors.Errno}
   */
  public ErrnoException(int errno) {
    super("errno " + errno, null, false, false);
    this.errno = errno;
  }

  public int errno() {
    return errno;
  }
}

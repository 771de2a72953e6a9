package dev.trivet.nio.internal.vfs;

import dev.trivet.errors.Errno;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.ErrnoException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;

/** Turns the core's errors into the exceptions that the JDK throws on Linux. */
final class Errnos {
  static final int ELOOP = 40;

  private Errnos() {}

  /** The error's number; 0 if the exception is not one of the core's. */
  static int of(Throwable error) {
    return switch (error) {
      case ErrnoException local -> local.errno();
      case TrivetException remote -> remote.code().errno();
      default -> 0;
    };
  }

  static FileSystemException toException(Throwable error, String file, @Nullable String other) {
    String reason = error instanceof TrivetException ? error.getMessage() : describe(of(error));
    FileSystemException exception =
        switch (of(error)) {
          case Errno.ENOENT -> new NoSuchFileException(file, other, reason);
          case Errno.EEXIST -> new FileAlreadyExistsException(file, other, reason);
          case Errno.EACCES -> new AccessDeniedException(file, other, reason);
          default -> new FileSystemException(file, other, reason);
        };
    exception.initCause(error);
    return exception;
  }

  private static String describe(int errno) {
    return switch (errno) {
      case Errno.ENOENT -> "no such file or directory";
      case Errno.EEXIST -> "the name exists";
      case Errno.EPERM -> "operation not permitted";
      case Errno.EIO -> "input/output error";
      case Errno.EBUSY -> "the directory is in use";
      case Errno.EINVAL -> "invalid argument";
      case Errno.EFBIG -> "the file is too large";
      case Errno.ENOSPC -> "no space left";
      case Errno.EDQUOT -> "the volume's quota is used up";
      case Errno.ENOLCK -> "too many locks";
      case Errno.ENODATA -> "no such attribute";
      case Errno.E2BIG, Errno.ERANGE -> "the attribute is too large";
      case Errno.EOPNOTSUPP -> "operation not supported";
      case Errno.ESTALE -> "the file was removed meanwhile";
      case ELOOP -> "too many levels of symbolic links";
      default -> "error number " + errno;
    };
  }
}

package dev.trivet.localio;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.ErrnoException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystemLoopException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;

/** Turns an {@link IOException} into text without the name of its class. */
public final class FileErrors {
  /** Java does not show the errno. In another language, such an error is listed for each file. */
  private static final Pattern OF_DISK =
      Pattern.compile("(?i)no space left|quota exceeded|read-only file system|not connected");

  /** The codes of the errors that leave other files unaffected. */
  public static final Set<ErrorCode> OF_ONE_FILE =
      Set.of(
          ErrorCode.NOT_A_DIRECTORY,
          ErrorCode.IS_A_DIRECTORY,
          ErrorCode.ENTRY_EXISTS,
          ErrorCode.NO_ENTRY,
          ErrorCode.DATA_LOST,
          ErrorCode.REPOSITORY_DAMAGED);

  private FileErrors() {}

  /**
   * Adds the file's name to an exception that has none. Java names a file if opening it fails, but
   * not if a read or write does.
   */
  public static IOException naming(Object file, IOException e) {
    if (e instanceof FileSystemException known && known.getFile() != null) {
      return e;
    }
    IOException named = new FileSystemException(file.toString(), null, reason(e));
    named.initCause(e);
    return named;
  }

  /** The same error for another file. It keeps its cause, which may have a cluster's code. */
  public static IOException renaming(Path file, IOException e) {
    IOException named = new FileSystemException(file.toString(), null, reason(e));
    named.initCause(e.getCause());
    return named;
  }

  /** The cause, after the file's name if the exception has one. */
  public static String describe(IOException e) {
    return e instanceof FileSystemException known && known.getFile() != null
        ? known.getFile() + ": " + reason(e)
        : reason(e);
  }

  /** Any exception in words, for a report that lists failures. */
  public static String messageOf(Throwable error) {
    if (error instanceof IOException own) {
      return describe(own);
    }
    String message = error.getMessage() == null ? error.toString() : error.getMessage();
    if (!(error.getCause() instanceof IOException cause)) {
      return message;
    }
    boolean namesFile =
        cause instanceof FileSystemException known
            && message.replace(cause.toString(), "").contains(String.valueOf(known.getFile()));
    return message.replace(cause.toString(), namesFile ? reason(cause) : describe(cause));
  }

  /** At most 1,000 characters on one line, for a report that the cluster stores. */
  public static String shortLine(String message) {
    return Ascii.truncate(CharMatcher.javaIsoControl().collapseFrom(message, ' '), 1000, "");
  }

  /** Whether an error would also hit the other files of a copy, as that of a full disk does. */
  public static boolean hitsAllFiles(IOException e) {
    return e instanceof InterruptedIOException
        || (e.getCause() instanceof TrivetException cause && !OF_ONE_FILE.contains(cause.code()))
        || (e.getCause() instanceof ErrnoException full
            && (full.errno() == Errno.EDQUOT || full.errno() == Errno.ENOSPC))
        || OF_DISK.matcher(reason(e)).find();
  }

  /** The cause alone, such as "permission denied". */
  public static String reason(IOException e) {
    return switch (e) {
      case AccessDeniedException _ -> "permission denied";
      case NoSuchFileException _ -> "no such file or directory";
      case FileAlreadyExistsException _ -> "a file is in the way";
      case NotDirectoryException _ -> "not a directory";
      case DirectoryNotEmptyException _ -> "the directory is not empty";
      case FileSystemLoopException _ -> "symbolic links form a loop";
      case CharacterCodingException _ -> "the content is not UTF-8 text";
      case FileSystemException known when known.getReason() != null -> known.getReason();
      case EOFException _ when e.getMessage() == null -> "unexpected end of file";
      default -> e.getMessage() == null ? "input/output error" : e.getMessage();
    };
  }
}

package dev.trivet.localio;

import java.nio.charset.CharacterCodingException;
import java.nio.file.FileSystemException;
import java.util.Locale;
import java.util.regex.Pattern;

/** Replaces the names of Java exceptions in an error's message, wherever the message was made. */
public final class PlainMessages {
  /** Bounds the walk along a chain of causes, which may be a cycle. */
  private static final int MAX_CAUSES = 10;

  /** Group 1 is the name without package and suffix; group 2 is present if a message follows. */
  private static final Pattern CLASS_NAME =
      Pattern.compile(
          "(?<![\\w.'/@])(?:javax?|jdk|sun|io\\.(?:grpc|netty)|org\\.(?:apache|bouncycastle|rocksdb)|com\\.google|software\\.amazon|dev\\.trivet)"
              + "\\.[a-z0-9.]*[\\w$]*?([A-Z]\\w*?)(?:Exception|Error)\\b(: )?");

  private PlainMessages() {}

  /** An exception in words, for a report that lists failures. */
  public static String describe(Throwable error) {
    return error instanceof FileSystemException file ? FileErrors.describe(file) : of(error);
  }

  /** The message, with each quoted cause described in words. */
  public static String of(Throwable error) {
    String message = error.getMessage() == null ? error.toString() : error.getMessage();
    Throwable cause = error.getCause();
    for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
      if (cause instanceof FileSystemException file) {
        boolean namesFile =
            message.replace(cause.toString(), "").contains(String.valueOf(file.getFile()));
        message =
            message.replace(
                cause.toString(), namesFile ? FileErrors.reason(file) : FileErrors.describe(file));
      } else if (cause instanceof CharacterCodingException coding) {
        message = message.replace(cause.toString(), FileErrors.reason(coding));
      }
    }
    return of(message);
  }

  /** For text whose causes are gone, such as a node's response. */
  public static String of(String message) {
    return CLASS_NAME
        .matcher(message)
        .replaceAll(name -> name.group(2) != null ? "" : words(name.group(1)));
  }

  private static String words(String camelCase) {
    return camelCase.replaceAll("(?<=[a-z])(?=[A-Z])", " ").toLowerCase(Locale.ROOT);
  }

  /** At most 1,000 characters on one line, for a report that the cluster stores. */
  public static String shortLine(String text) {
    String line = text.replaceAll("\\p{Cntrl}+", " ");
    return line.substring(0, Math.min(line.length(), 1000));
  }
}

package dev.trivet.backup.sftp;

import dev.trivet.errors.ErrorCode;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where an SFTP repository is.
 *
 * @param host an IPv6 address has no brackets
 * @param path as in the URL: absolute, or {@code /~} and a path from the user's home directory
 */
public record SftpLocation(String user, String host, int port, String path) {
  static final int DEFAULT_PORT = 22;
  private static final Pattern URL =
      Pattern.compile(
          "(?i:sftp)://([^:/\\s]+)@(\\w[\\w.-]*|\\[[0-9A-Fa-f:.]+])(?::([0-9]{1,5})?)?(/\\P{Cntrl}*)");

  public static boolean isUrl(String text) {
    return text.toLowerCase(Locale.ROOT).startsWith("sftp://");
  }

  /** Throws INVALID_ARGUMENT, without repeating the text, which may hold a password. */
  public static SftpLocation parse(String text) {
    Matcher url = URL.matcher(text);
    int port =
        !url.matches() ? 0 : url.group(3) == null ? DEFAULT_PORT : Integer.parseInt(url.group(3));
    if (port < 1 || port > 65_535) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an SFTP repository is sftp://USER@HOST[:PORT]/PATH, with /~/PATH for one in the home directory; a password goes in --repo-ssh-password-file");
    }
    return new SftpLocation(
        url.group(1),
        url.group(2).replaceAll("[\\[\\]]", "").toLowerCase(Locale.ROOT),
        port,
        url.group(4).replaceAll("/+", "/").replaceFirst("(?<=.)/$", ""));
  }

  /** The path as the server takes it. */
  String directory() {
    return path.replaceFirst("^/~(?=/|$)", ".");
  }

  @Override
  public String toString() {
    return "sftp://"
        + user
        + "@"
        + (host.contains(":") ? "[" + host + "]" : host)
        + (port == DEFAULT_PORT ? "" : ":" + port)
        + path;
  }
}

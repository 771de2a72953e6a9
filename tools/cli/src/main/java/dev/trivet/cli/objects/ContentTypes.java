package dev.trivet.cli.objects;

import java.net.URLConnection;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** The content type of an uploaded file, without which a browser downloads a page or a picture. */
final class ContentTypes {
  private static final String UNKNOWN = "application/octet-stream";

  /** Files of web sites that the JDK's table may lack. */
  private static final Map<String, String> BY_EXTENSION =
      Map.of(
          "mjs", "text/javascript",
          "avif", "image/avif",
          "ico", "image/vnd.microsoft.icon",
          "woff", "font/woff",
          "woff2", "font/woff2",
          "webmanifest", "application/manifest+json");

  private ContentTypes() {}

  /**
   * @param given empty to follow the key's extension
   */
  static String of(String key, String given) {
    int dot = key.lastIndexOf('.');
    String extension = key.substring(dot + 1).toLowerCase(Locale.ROOT);
    if (!given.isEmpty() || dot < 0 || !extension.matches("[a-z0-9]+")) {
      return given.isEmpty() ? UNKNOWN : given;
    }
    return BY_EXTENSION.getOrDefault(
        extension,
        Objects.requireNonNullElse(
            URLConnection.guessContentTypeFromName("file." + extension), UNKNOWN));
  }
}

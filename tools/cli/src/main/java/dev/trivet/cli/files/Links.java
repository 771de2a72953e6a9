package dev.trivet.cli.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.trivet.nio.internal.VolumeProvider;
import java.io.IOException;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and makes symbolic links without changing their targets. A {@link Path} that is made from
 * text has no final or repeated slash, and {@code sub/} does not mean the same as {@code sub}.
 */
final class Links {
  private static final Pattern NAME = Pattern.compile("([^/]+)(/*)");

  private Links() {}

  static ByteString read(Path link) throws IOException {
    Path target = Files.readSymbolicLink(link);
    return isLocal(link) ? bytesOf(target) : VolumeProvider.bytesOfLinkTarget(target);
  }

  static void create(Path link, ByteString target) throws IOException {
    Files.createSymbolicLink(
        link,
        isLocal(link)
            ? localPath(target)
            : VolumeProvider.linkTarget(link.getFileSystem(), target));
  }

  private static boolean isLocal(Path path) {
    return path.getFileSystem().equals(FileSystems.getDefault());
  }

  /** Only the URI of a local path has its bytes in any encoding. It adds a slash to a directory. */
  private static ByteString bytesOf(Path local) {
    String escaped = Path.of("/").resolve(local).toUri().getRawPath().replace("+", "%2B");
    String text = URLDecoder.decode(escaped, ISO_8859_1);
    int start = local.isAbsolute() ? 0 : 1;
    boolean hasExtraSlash = text.endsWith("/") && !local.toString().endsWith("/");
    return ByteString.copyFrom(
        text.substring(start, text.length() - (hasExtraSlash ? 1 : 0)), ISO_8859_1);
  }

  /**
   * A name from a URI keeps an escaped final slash. That allows one slash at the end and two
   * between names; longer runs mean the same.
   */
  private static Path localPath(ByteString target) {
    String text = target.toString(ISO_8859_1);
    Path path = Path.of(text.startsWith("/") ? "/" : "");
    for (Matcher name = NAME.matcher(text); name.find(); ) {
      boolean keepsSlash = name.group(2).length() > (name.end() == text.length() ? 0 : 1);
      byte[] bytes = (name.group(1) + (keepsSlash ? "/" : "")).getBytes(ISO_8859_1);
      URI uri = URI.create("file:///" + HexFormat.of().withPrefix("%").formatHex(bytes));
      path = path.resolve(requireNonNull(Path.of(uri).getFileName()));
    }
    return path;
  }
}

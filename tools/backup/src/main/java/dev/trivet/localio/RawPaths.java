package dev.trivet.localio;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import com.google.common.base.CharMatcher;
import com.google.protobuf.ByteString;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts between paths and their bytes in any encoding, which only a URI can carry. The target of
 * a symbolic link keeps its slashes, since {@code sub/} does not mean the same as {@code sub}.
 */
public final class RawPaths {
  private static final Pattern NAME = Pattern.compile("([^/]+)(/*)");
  private static final CharMatcher PLAIN = CharMatcher.ascii().and(CharMatcher.isNot('?'));

  private RawPaths() {}

  /** The entry of a directory, in any file system. */
  public static Path child(Path directory, ByteString name) {
    String text = name.toString(ISO_8859_1);
    return PLAIN.matchesAllOf(text)
        ? directory.resolve(text)
        : directory.resolve(nameIn(directory.getFileSystem(), text));
  }

  private static Path nameIn(FileSystem files, String name) {
    String escaped = HexFormat.of().withPrefix("%").formatHex(name.getBytes(ISO_8859_1));
    URI uri = URI.create(files.getPath("/").toUri() + escaped);
    return requireNonNull(files.provider().getPath(uri).getFileName());
  }

  /** The bytes of a local path. */
  public static ByteString bytesOf(Path local) {
    if (PLAIN.matchesAllOf(local.toString())) {
      return ByteString.copyFromUtf8(local.toString());
    }
    String escaped = Path.of("/").resolve(local).toUri().getRawPath().replace("+", "%2B");
    String text = URLDecoder.decode(escaped, ISO_8859_1);
    // The URI of a directory has a final slash.
    boolean hasExtraSlash = text.endsWith("/") && !local.toString().endsWith("/");
    return ByteString.copyFrom(
        text.substring(local.isAbsolute() ? 0 : 1, text.length() - (hasExtraSlash ? 1 : 0)),
        ISO_8859_1);
  }

  /**
   * A local path as the target of a link. A name from a URI keeps an escaped final slash. That
   * allows one slash at the end and two between names; longer runs mean the same.
   */
  public static Path linkTarget(ByteString target) {
    String text = target.toString(ISO_8859_1);
    Path path = Path.of(text.startsWith("/") ? "/" : "");
    for (Matcher name = NAME.matcher(text); name.find(); ) {
      boolean keepsSlash = name.group(2).length() > (name.end() == text.length() ? 0 : 1);
      path = path.resolve(nameIn(path.getFileSystem(), name.group(1) + (keepsSlash ? "/" : "")));
    }
    return path;
  }
}

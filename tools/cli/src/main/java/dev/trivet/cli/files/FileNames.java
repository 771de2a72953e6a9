package dev.trivet.cli.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.google.common.base.Splitter;
import dev.trivet.localio.PendingFiles;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes the bytes of a name that cannot be printed as {@code \xHH}, and reads such names. */
final class FileNames {
  /** The provider shows a byte that is not UTF-8 as this character plus the byte. */
  private static final int RAW_BYTES = 0xdc00;

  private static final Pattern NOT_UTF_8 = Pattern.compile("[\\x{dc80}-\\x{dcff}]");
  private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");
  private static final Pattern ESCAPE =
      Pattern.compile("\\\\x(?!00)([0189a-fA-F]\\p{XDigit}|7[fF])");

  private FileNames() {}

  /** For formats that can hold any text. */
  static String asText(String name) {
    return NOT_UTF_8.matcher(name).replaceAll(raw -> escape((byte) raw.group().charAt(0)));
  }

  /** A name must not control the terminal. */
  static String printable(String name) {
    return CONTROL.matcher(asText(name)).replaceAll(each -> escape(each.group().getBytes(UTF_8)));
  }

  private static String escape(byte... bytes) {
    return Matcher.quoteReplacement(
        HexFormat.of().withUpperCase().withPrefix("\\x").formatHex(bytes));
  }

  /** Each name is taken literally, unless only the name that its escapes stand for exists. */
  static Path resolve(FileSystem volume, String path) throws IOException {
    Path resolved = volume.getPath("/");
    for (String name : Splitter.on('/').omitEmptyStrings().split(path)) {
      Path literal = resolved.resolve(name);
      Path unescaped = resolved.resolve(unescaped(name));
      resolved =
          !literal.equals(unescaped) && !exists(literal) && exists(unescaped) ? unescaped : literal;
    }
    return resolved;
  }

  static String unescaped(String name) {
    return ESCAPE.matcher(name).replaceAll(each -> raw(each.group(1)));
  }

  private static String raw(String hex) {
    int value = HexFormat.fromHexDigits(hex);
    return Character.toString(value < 0x80 ? value : RAW_BYTES + value);
  }

  private static boolean exists(Path path) throws IOException {
    return PendingFiles.find(path, NOFOLLOW_LINKS) != null;
  }
}

package dev.trivet.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes the bytes of a name that cannot be printed as {@code \xHH}, and reads such names. */
public final class PrintedNames {
  private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");
  private static final Pattern ESCAPE =
      Pattern.compile("\\\\x(?!00)([0189a-fA-F]\\p{XDigit}|7[fF])");
  private static final HexFormat HEX = HexFormat.of().withUpperCase().withPrefix("\\x");

  private PrintedNames() {}

  /** For formats that can hold any text. */
  public static String asText(ByteString name) {
    if (name.isValidUtf8()) {
      return name.toStringUtf8();
    }
    ByteBuffer in = name.asReadOnlyByteBuffer();
    CharBuffer out = CharBuffer.allocate(4 * name.size());
    CharsetDecoder decoder = UTF_8.newDecoder();
    while (decoder.decode(in, out, true).isError()) {
      out.put(HEX.formatHex(new byte[] {in.get()}));
    }
    return out.flip().toString();
  }

  /** A name must not forge a line, or control the terminal. */
  public static String printable(String text) {
    return CONTROL
        .matcher(text)
        .replaceAll(each -> Matcher.quoteReplacement(HEX.formatHex(each.group().getBytes(UTF_8))));
  }

  /** The bytes that the escapes in a name stand for. */
  public static ByteString unescaped(ByteString printed) {
    return TreeEntry.bytes(
        ESCAPE
            .matcher(printed.toString(ISO_8859_1))
            .replaceAll(each -> Character.toString(HexFormat.fromHexDigits(each.group(1)))));
  }
}

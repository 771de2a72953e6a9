package dev.trivet.client.internal.input;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;

/** Text as editors save it: perhaps with a byte order mark, and with spaces or CR at its ends. */
public final class InputText {
  private static final String BYTE_ORDER_MARK = "\uFEFF";
  private static final int MAX_FILE_BYTES = 1 << 20;
  private static final CharMatcher INVISIBLE = CharMatcher.forPredicate(InputText::isInvisible);

  private InputText() {}

  /**
   * Reads a file of up to 1 MiB in the encoding that {@link #charsetOf} finds. A byte order mark is
   * kept.
   */
  public static String read(Path file) throws IOException {
    byte[] bytes = bytesOf(file);
    try {
      return charsetOf(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      throw new IOException("the file is not UTF-8 text", e);
    }
  }

  public static byte[] bytesOf(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
      if (bytes.length > MAX_FILE_BYTES) {
        throw new IOException("the file is larger than " + MAX_FILE_BYTES + " bytes");
      }
      return bytes;
    }
  }

  /** UTF-16 if the bytes begin with its byte order mark, otherwise UTF-8. */
  public static Charset charsetOf(byte[] bytes) {
    return switch (bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar()) {
      case 0xFEFF -> UTF_16BE;
      case 0xFFFE -> UTF_16LE;
      default -> UTF_8;
    };
  }

  /** The text without a leading byte order mark. */
  public static String withoutByteOrderMark(String text) {
    return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
  }

  /** The text without a leading byte order mark and without white space at its ends. */
  public static String trim(String text) {
    return withoutByteOrderMark(text.strip()).strip();
  }

  /** Whether this is a space of any kind, a control character, or a mark without width. */
  public static boolean isInvisible(char character) {
    return Character.isSpaceChar(character)
        || Character.isISOControl(character)
        || Character.getType(character) == Character.FORMAT;
  }

  /** The text without {@linkplain #isInvisible invisible} characters at its ends. */
  public static String withoutInvisibleEnds(String text) {
    return INVISIBLE.trimFrom(text);
  }
}

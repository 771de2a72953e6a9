package dev.trivet.client.internal.input;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the small files that users write. They are UTF-8, and may have a byte order mark. */
public final class TextInput {
  private static final CharMatcher BYTE_ORDER_MARK = CharMatcher.is('\uFEFF');
  private static final int MAX_BYTES = 1 << 20;

  private TextInput() {}

  /** The text of a file. */
  public static String read(Path file) throws IOException {
    return decode(bytesOf(file));
  }

  /** The text of the file with this name, or that of standard input for "-". */
  public static String read(String name) throws IOException {
    return decode(name.equals("-") ? bytesOf(System.in) : bytesOf(Path.of(name)));
  }

  /** Throws unless the bytes are UTF-8. */
  public static String decode(byte[] bytes) throws CharacterCodingException {
    return BYTE_ORDER_MARK.trimLeadingFrom(UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)));
  }

  /** The content of a file of up to 1 MiB. */
  public static byte[] bytesOf(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return bytesOf(in);
    }
  }

  private static byte[] bytesOf(InputStream in) throws IOException {
    byte[] bytes = in.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw new IOException("the file is larger than " + MAX_BYTES + " bytes");
    }
    return bytes;
  }
}

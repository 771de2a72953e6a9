package dev.trivet.client.internal.input;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;

/**
 * How a password or a backup's passphrase follows from the bytes of its file. This is a stored
 * format: with another rule, a file would no longer open what it has protected.
 */
public final class SecretText {
  private SecretText() {}

  /** UTF-16 if the bytes begin with its byte order mark, and otherwise UTF-8. The mark is kept. */
  public static String decode(byte[] bytes) throws CharacterCodingException {
    Charset charset =
        switch (bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar()) {
          case 0xFEFF -> UTF_16BE;
          case 0xFFFE -> UTF_16LE;
          default -> UTF_8;
        };
    return charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
  }

  /** The text without one leading byte order mark and without white space at its ends. */
  public static String trim(String text) {
    String stripped = text.strip();
    return stripped.startsWith("\uFEFF") ? stripped.substring(1).strip() : stripped;
  }
}

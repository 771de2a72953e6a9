package dev.trivet.nio.internal.vfs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.file.InvalidPathException;

/**
 * Converts between names, which are any bytes, and strings. A byte that is not part of valid UTF-8
 * becomes an unpaired surrogate from U+DC80 to U+DCFF, as in Python, so every file can be named.
 */
public final class NameCodec {
  private static final int ESCAPE = 0xdc00;

  private NameCodec() {}

  public static String decode(ByteString name) {
    if (name.isValidUtf8()) {
      return name.toStringUtf8();
    }
    ByteBuffer in = name.asReadOnlyByteBuffer();
    CharBuffer out = CharBuffer.allocate(name.size());
    CharsetDecoder decoder = UTF_8.newDecoder();
    while (decoder.decode(in, out, true).isError()) {
      out.put((char) (ESCAPE | (in.get() & 0xff)));
    }
    return out.flip().toString();
  }

  /** Throws {@link InvalidPathException} for a zero byte, or a surrogate that is no escape. */
  public static ByteString encode(String name) {
    if (isPlain(name)) {
      return ByteString.copyFromUtf8(name);
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (int point : name.codePoints().toArray()) {
      if (point >= ESCAPE + 0x80 && point <= ESCAPE + 0xff) {
        out.write(point);
      } else if (point == 0 || Character.getType(point) == Character.SURROGATE) {
        throw new InvalidPathException(name, "a name cannot contain U+%04X".formatted(point));
      } else {
        out.writeBytes(Character.toString(point).getBytes(UTF_8));
      }
    }
    return ByteString.copyFrom(out.toByteArray());
  }

  /** The one string for the bytes of this one. Throws as {@link #encode} does. */
  public static String canonical(String name) {
    return isPlain(name) ? name : decode(encode(name));
  }

  private static boolean isPlain(String name) {
    for (int i = 0; i < name.length(); i++) {
      if (name.charAt(i) == 0 || Character.isSurrogate(name.charAt(i))) {
        return false;
      }
    }
    return true;
  }
}

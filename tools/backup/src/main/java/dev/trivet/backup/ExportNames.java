package dev.trivet.backup;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the names of blobs and keys, which may be any text or bytes, into names of files. Distinct
 * names stay distinct, and none leaves its directory.
 */
final class ExportNames {
  /** Holds the blobs whose names are no paths, each under its {@link #encode encoded} name. */
  static final ByteString ENCODED_DIRECTORY = ByteString.copyFromUtf8(".trivet-encoded");

  private static final int MAX_NAME_BYTES = 255;

  /** Leaves room for a hash and a suffix. */
  private static final int MAX_ENCODED_BYTES = 200;

  private static final int HASH_DIGITS = 32;

  private ExportNames() {}

  /** The components of a blob's name as a relative path; null if it cannot be one. */
  static @Nullable List<ByteString> pathOf(String name) {
    List<ByteString> path = Stream.of(name.split("/", -1)).map(ByteString::copyFromUtf8).toList();
    boolean isPath =
        !path.getFirst().equals(ENCODED_DIRECTORY)
            && path.stream()
                .allMatch(each ->
                    each.size() <= MAX_NAME_BYTES
                        && !each.toStringUtf8().matches("(?s)\\.{0,2}|.*\0.*"));
    return isPath ? path : null;
  }

  /**
   * One name for any bytes. All but letters, digits, "-", "_" and inner dots are percent-encoded. A
   * long result is cut, and ends with "~" and a hash.
   */
  static ByteString encode(ByteString name) {
    StringBuilder text = new StringBuilder();
    for (byte each : name.toByteArray()) {
      boolean isPlain =
          each > 0
              && (Character.isLetterOrDigit(each)
                  || each == '-'
                  || each == '_'
                  || (each == '.' && !text.isEmpty()));
      text.append(isPlain ? Character.toString(each) : "%%%02X".formatted(each));
    }
    if (text.isEmpty() || text.length() > MAX_ENCODED_BYTES) {
      text.setLength(Math.min(text.length(), MAX_ENCODED_BYTES));
      text.append('~')
          .append(Hashing.sha256().hashBytes(name.toByteArray()).toString(), 0, HASH_DIGITS);
    }
    return ByteString.copyFromUtf8(text.toString());
  }

  /** The file that is to hold the full name if an encoded one was cut; otherwise null. */
  static @Nullable ByteString fileForFullName(ByteString encoded) {
    return encoded.toStringUtf8().contains("~")
        ? encoded.concat(ByteString.copyFromUtf8(".name"))
        : null;
  }
}

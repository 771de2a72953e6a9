package dev.trivet.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.tree.TreeEntry;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The records of a pax extended header, as ISO 8859-1 strings. Commons Compress converts them from
 * and to UTF-8, which would damage binary attributes and names in other encodings.
 *
 * <p>Source: POSIX.1-2024, pax, "pax Extended Header"; GNU tar's manual for the keywords.
 */
final class PaxRecords {
  static final String PATH = "path";
  static final String LINK_PATH = "linkpath";
  static final String SPARSE_NAME = "GNU.sparse.name";
  static final String SPARSE_SIZE = "GNU.sparse.realsize";
  static final String XATTR = "SCHILY.xattr.";

  /** The keyword of each ACL's text form, by the name of its extended attribute. */
  static final Map<ByteString, String> ACLS =
      Map.of(PosixAcl.ACCESS, "SCHILY.acl.access", PosixAcl.DEFAULT, "SCHILY.acl.default");

  private static final String COMMENT = "comment";
  private static final String BIRTH_TIME = "trivet.birth_time_nanos=";

  private PaxRecords() {}

  static byte[] encode(Map<String, String> records) {
    StringBuilder text = new StringBuilder();
    records.forEach((keyword, value) -> {
      String rest = " " + keyword + "=" + value + "\n";
      // The length counts its own digits.
      int length = rest.length() + digits(rest.length() + digits(rest.length()));
      text.append(length).append(rest);
    });
    return text.toString().getBytes(ISO_8859_1);
  }

  private static int digits(int number) {
    return Integer.toString(number).length();
  }

  static Map<String, String> decode(String text) throws IOException {
    Map<String, String> records = new LinkedHashMap<>();
    try {
      for (int at = 0; at < text.length(); ) {
        int space = text.indexOf(' ', at);
        int end = at + Integer.parseInt(text, at, space, 10);
        int equals = text.indexOf('=', space, end);
        records.put(text.substring(space + 1, equals), text.substring(equals + 1, end - 1));
        at = end;
      }
    } catch (IndexOutOfBoundsException | NumberFormatException e) {
      throw new IOException("a pax header is malformed", e);
    }
    return records;
  }

  /** Whether these are the records of a sparse file in format 1.0 of 2 GiB or more. */
  static boolean isLargeSparse(Map<String, String> records) {
    return Long.parseLong(records.getOrDefault(SPARSE_SIZE, "0")) > Integer.MAX_VALUE;
  }

  /** Adds it as a comment, because GNU tar prints a warning for each use of bsdtar's keyword. */
  static void putBirthTime(Map<String, String> records, long nanos) {
    if (nanos != 0) {
      records.put(COMMENT, BIRTH_TIME + nanos);
    }
  }

  /** What {@link #putBirthTime} has added; null if there is no such comment. */
  static @Nullable Long birthTime(Map<String, String> records) {
    String comment = records.getOrDefault(COMMENT, "");
    return comment.startsWith(BIRTH_TIME)
        ? Longs.tryParse(comment.substring(BIRTH_TIME.length()))
        : null;
  }

  static String xattrKeyword(ByteString name) {
    return XATTR + name.toString(ISO_8859_1).replace("%", "%25").replace("=", "%3D");
  }

  static ByteString xattrName(String keyword) {
    return TreeEntry.bytes(
        keyword.substring(XATTR.length()).replace("%3D", "=").replace("%25", "%"));
  }
}

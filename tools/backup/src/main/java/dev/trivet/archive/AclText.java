package dev.trivet.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.tree.TreeEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Converts between an ACL's extended attribute and the text that {@code tar --acls} stores.
 *
 * <p>Source: acl(5), "ACL text forms"; {@link PosixAcl} for the attribute.
 */
final class AclText {
  private static final int VERSION = 2;
  private static final int USER_OBJ = 0x01;
  private static final int USER = 0x02;
  private static final int GROUP_OBJ = 0x04;
  private static final int GROUP = 0x08;
  private static final int MASK = 0x10;
  private static final int OTHER = 0x20;
  private static final long NO_ID = 0xffff_ffffL;
  private static final String PERMISSIONS = "rwx";

  private record Entry(int tag, int permissions, long id) {}

  private AclText() {}

  /** The text, with numeric ids. */
  static String format(PosixAcl acl) {
    ByteBuffer in = acl.toBytes().asReadOnlyByteBuffer().slice().order(ByteOrder.LITTLE_ENDIAN);
    in.position(Integer.BYTES);
    StringBuilder text = new StringBuilder();
    while (in.hasRemaining()) {
      Entry entry = new Entry(in.getShort(), in.getShort(), Integer.toUnsignedLong(in.getInt()));
      text.append(
          switch (entry.tag()) {
            case USER_OBJ -> "user::";
            case USER -> "user:" + entry.id() + ":";
            case GROUP_OBJ -> "group::";
            case GROUP -> "group:" + entry.id() + ":";
            case MASK -> "mask::";
            default -> "other::";
          });
      for (int i = 0; i < PERMISSIONS.length(); i++) {
        text.append((entry.permissions() & (4 >> i)) == 0 ? '-' : PERMISSIONS.charAt(i));
      }
      text.append('\n');
    }
    return text.toString();
  }

  /** Names of users and groups are looked up in this machine's /etc/passwd and /etc/group. */
  static PosixAcl parse(String text) throws IOException {
    List<Entry> entries = new ArrayList<>();
    for (String line : text.replaceAll("#[^\n]*", "").split("[,\n]", -1)) {
      if (!line.isBlank()) {
        entries.add(parseEntry(line.strip()));
      }
    }
    entries.sort(Comparator.comparingInt(Entry::tag).thenComparingLong(Entry::id));
    ByteBuffer out = ByteBuffer.allocate(4 + 8 * entries.size()).order(ByteOrder.LITTLE_ENDIAN);
    out.putInt(VERSION);
    for (Entry entry : entries) {
      out.putShort((short) entry.tag()).putShort((short) entry.permissions());
      out.putInt((int) entry.id());
    }
    PosixAcl acl = PosixAcl.parse(ByteString.copyFrom(out.flip()));
    if (acl == null) {
      throw new IOException("an ACL lacks the entry for the owner, the group or others");
    }
    return acl;
  }

  /** TAG:QUALIFIER:PERMISSIONS. Some archivers append the qualifier's id. */
  private static Entry parseEntry(String line) throws IOException {
    String[] fields = line.split(":", -1);
    if (fields.length < 3 || !fields[2].matches("[-rwx]{1,3}")) {
      throw malformed(line);
    }
    int permissions = 0;
    for (int i = 0; i < PERMISSIONS.length(); i++) {
      permissions |= fields[2].indexOf(PERMISSIONS.charAt(i)) < 0 ? 0 : 4 >> i;
    }
    String name = fields[fields.length > 3 ? 3 : 1];
    return switch (fields[0]) {
      case "user", "u" ->
          name.isEmpty()
              ? new Entry(USER_OBJ, permissions, NO_ID)
              : new Entry(USER, permissions, id(name, Path.of("/etc/passwd")));
      case "group", "g" ->
          name.isEmpty()
              ? new Entry(GROUP_OBJ, permissions, NO_ID)
              : new Entry(GROUP, permissions, id(name, Path.of("/etc/group")));
      case "mask", "m" -> new Entry(MASK, permissions, NO_ID);
      case "other", "o" -> new Entry(OTHER, permissions, NO_ID);
      default -> throw malformed(line);
    };
  }

  private static long id(String name, Path database) throws IOException {
    if (isId(name)) {
      return Long.parseLong(name);
    }
    List<String> lines =
        Files.exists(database) ? Files.readAllLines(database, ISO_8859_1) : List.of();
    for (String line : lines) {
      String[] fields = line.split(":", -1);
      if (fields.length > 2 && fields[0].equals(name) && isId(fields[2])) {
        return Long.parseLong(fields[2]);
      }
    }
    throw new IOException(
        "an ACL names %s, which is not in %s: create the archive with --xattrs to keep the ids"
            .formatted(TreeEntry.quoted(name), database));
  }

  private static boolean isId(String text) {
    return text.matches("[0-9]{1,10}") && Long.parseLong(text) < NO_ID;
  }

  private static IOException malformed(String line) {
    return new IOException("the ACL entry " + TreeEntry.quoted(line) + " is malformed");
  }
}

package dev.trivet.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Xattr;
import dev.trivet.tree.Range;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeTarget;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;

/** Writes a pax archive with GNU tar's keywords for sparse files (format 1.0) and attributes. */
public final class TarWriter implements TreeTarget {
  private static final int MAX_NAME_BYTES = TarConstants.NAMELEN - 1;

  private final OutputStream out;
  private final TarArchiveOutputStream tar;
  private final Consumer<String> warnings;

  /**
   * Begins an archive.
   *
   * @param warnings gets a warning for each socket, which tar cannot store
   */
  public TarWriter(OutputStream out, Consumer<String> warnings) {
    this.out = out;
    this.warnings = warnings;
    tar = new TarArchiveOutputStream(out, TarConstants.DEFAULT_BLKSIZE, ISO_8859_1.name());
    tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_STAR);
  }

  @Override
  public long add(TreeEntry entry) throws IOException {
    if (entry.type() == Modes.SOCKET) {
      warnings.accept("the socket " + TreeEntry.quoted(entry.path()) + " is left out");
      return LEFT_OUT;
    }
    try {
      return write(entry);
    } catch (TrivetException e) {
      throw e.code()
          .exception("cannot export " + TreeEntry.quoted(entry.path()) + ": " + e.getMessage(), e);
    }
  }

  private long write(TreeEntry entry) throws IOException {
    Attributes attributes = entry.attributes();
    Map<String, String> pax = new LinkedHashMap<>();
    byte kind = kind(entry);
    List<Range> data = kind == TarConstants.LF_NORMAL ? entry.file().data() : List.of();
    long dataBytes = data.stream().mapToLong(Range::length).sum();
    byte[] sparseMap = {};
    String name;
    if (kind == TarConstants.LF_NORMAL && dataBytes < attributes.getSizeBytes()) {
      pax.put("GNU.sparse.major", "1");
      pax.put("GNU.sparse.minor", "0");
      pax.put(PaxRecords.SPARSE_NAME, entry.path());
      pax.put(PaxRecords.SPARSE_SIZE, Long.toString(attributes.getSizeBytes()));
      sparseMap = sparseMap(data, attributes.getSizeBytes());
      name = "./GNUSparseFile.0/" + attributes.getInode();
    } else {
      name = fitted(entry.path() + (entry.isDirectory() ? "/" : ""), PaxRecords.PATH, pax);
    }
    TarArchiveEntry header = header(name, kind, attributes);
    header.setSize(sparseMap.length + dataBytes);
    String link =
        kind == TarConstants.LF_LINK
            ? entry.hardLink()
            : attributes.getSymlinkTarget().toString(ISO_8859_1);
    header.setLinkName(fitted(link, PaxRecords.LINK_PATH, pax));
    pax.put("mtime", seconds(attributes.getModifyTimeNanos()));
    pax.put("atime", seconds(attributes.getAccessTimeNanos()));
    PaxRecords.putBirthTime(pax, attributes.getBirthTimeNanos());
    if (entry.hardLink().isEmpty()) {
      addXattrs(entry, pax);
    }
    writePax(pax);

    tar.putArchiveEntry(header);
    tar.write(sparseMap);
    for (Range range : data) {
      entry.file().copyTo(range, (_, bytes) -> bytes.writeTo(tar));
    }
    tar.closeArchiveEntry();
    return dataBytes;
  }

  /** Writes the end marker. An archive without it is recognized as truncated. */
  @Override
  public void finish() throws IOException {
    tar.finish();
    // The library does not pass a flush on.
    out.flush();
  }

  private static byte kind(TreeEntry entry) {
    if (!entry.hardLink().isEmpty()) {
      return TarConstants.LF_LINK;
    }
    return switch (entry.type()) {
      case Modes.DIRECTORY -> TarConstants.LF_DIR;
      case Modes.SYMBOLIC_LINK -> TarConstants.LF_SYMLINK;
      case Modes.CHARACTER_DEVICE -> TarConstants.LF_CHR;
      case Modes.BLOCK_DEVICE -> TarConstants.LF_BLK;
      case Modes.FIFO -> TarConstants.LF_FIFO;
      default -> TarConstants.LF_NORMAL;
    };
  }

  private static TarArchiveEntry header(String name, byte kind, Attributes attributes) {
    TarArchiveEntry header = new TarArchiveEntry(name, kind);
    header.setMode(attributes.getMode() & Modes.PERMISSION_BITS);
    header.setUserId(Integer.toUnsignedLong(attributes.getUid()));
    header.setGroupId(Integer.toUnsignedLong(attributes.getGid()));
    header.setModTime(Math.max(0, attributes.getModifyTimeNanos() / 1_000_000));
    int device = attributes.getDevice();
    header.setDevMajor((device >>> 8) & 0xfff);
    header.setDevMinor((device & 0xff) | ((device >>> 12) & 0xfff00));
    return header;
  }

  /** Returns what fits into the header's field, and puts a longer name into a pax record. */
  private static String fitted(String name, String keyword, Map<String, String> pax) {
    if (name.length() <= MAX_NAME_BYTES) {
      return name;
    }
    pax.put(keyword, name);
    // A slash at the end would turn the entry into a directory.
    return name.substring(0, MAX_NAME_BYTES - 1) + "_";
  }

  private static void addXattrs(TreeEntry entry, Map<String, String> pax) throws IOException {
    for (Xattr xattr : entry.file().xattrs()) {
      pax.put(PaxRecords.xattrKeyword(xattr.getName()), xattr.getValue().toString(ISO_8859_1));
      String aclKeyword = PaxRecords.ACLS.get(xattr.getName());
      PosixAcl acl = aclKeyword == null ? null : PosixAcl.parse(xattr.getValue());
      if (aclKeyword != null && acl != null) {
        pax.put(aclKeyword, AclText.format(acl));
      }
    }
  }

  private void writePax(Map<String, String> records) throws IOException {
    byte[] bytes = PaxRecords.encode(records);
    TarArchiveEntry header =
        new TarArchiveEntry("./PaxHeaders/entry", TarConstants.LF_PAX_EXTENDED_HEADER_LC);
    header.setModTime(0);
    header.setSize(bytes.length);
    tar.putArchiveEntry(header);
    tar.write(bytes);
    tar.closeArchiveEntry();
  }

  /** The number of ranges, then each offset and length. An empty range marks the file's end. */
  private static byte[] sparseMap(List<Range> data, long size) {
    StringBuilder map = new StringBuilder().append(data.size() + 1).append('\n');
    for (Range range : data) {
      map.append(range.offset()).append('\n').append(range.length()).append('\n');
    }
    map.append(size).append("\n0\n");
    return Arrays.copyOf(
        map.toString().getBytes(ISO_8859_1),
        Math.ceilDiv(map.length(), Range.BLOCK_BYTES) * Range.BLOCK_BYTES);
  }

  private static String seconds(long nanos) {
    return BigDecimal.valueOf(nanos, 9).stripTrailingZeros().toPlainString();
  }
}

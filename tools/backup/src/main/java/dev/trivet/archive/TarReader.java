package dev.trivet.archive;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.posix.FileLimits;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Xattr;
import dev.trivet.tree.Range;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
import dev.trivet.tree.TreeSource;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.attribute.FileTime;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries of a ustar, GNU or pax archive, which may be compressed. Methods throw {@code
 * INVALID_ARGUMENT} if it is truncated or malformed.
 */
public final class TarReader implements TreeSource {
  private static final byte VOLUME_LABEL = 'V';
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int MAX_PATH_BYTES = 64 << 10;

  private final InputStream in;
  private final TarInput tar;
  private final int strippedComponents;
  private String lastPath = "";

  /** The file of the last header; null before the first. */
  private @Nullable Member current;

  /** Whether {@link #requireArchive} has read the header that is to be returned next. */
  private boolean isAhead;

  /** Within the current file, holes included. */
  private long position;

  /** Whether the library returns only the data of the current file, without zeros for holes. */
  private boolean omitsHoles;

  /** The link is empty unless it is a hard link. */
  private record Member(
      TarReader reader,
      Attributes attributes,
      String link,
      List<Xattr> xattrs,
      List<Range> data,
      boolean isExact)
      implements TreeFile {
    @Override
    public ByteString read(long offset, int length) {
      return reader.read(offset, length);
    }

    @Override
    public boolean hasExactTime() {
      return isExact;
    }
  }

  /**
   * Reads an archive as {@code tar --strip-components} extracts it.
   *
   * @param strippedComponents how many leading names to remove from each path, of which "." is one
   */
  public TarReader(InputStream source, int strippedComponents) throws IOException {
    if (strippedComponents < 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--strip-components must not be negative, got " + strippedComponents);
    }
    this.strippedComponents = strippedComponents;
    in = Compression.decompress(source);
    tar = new TarInput(in);
  }

  /** Fails before anything is written if the input does not begin like an archive. */
  void requireArchive() {
    advance();
    isAhead = true;
  }

  @Override
  public @Nullable TreeEntry next() {
    while (true) {
      if (!isAhead) {
        advance();
      }
      isAhead = false;
      if (current == null) {
        return null;
      }
      String path = normalized(lastPath);
      if (strippedComponents == 0 || !path.equals(TreeEntry.ROOT)) {
        return new TreeEntry(
            path, current, current.link().isEmpty() ? "" : normalized(current.link()));
      }
      if (!Modes.isDirectory(current.attributes())) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "--strip-components %d leaves nothing of the file %s; strip fewer, or remove it from the archive"
                .formatted(strippedComponents, TreeEntry.quoted(lastPath)));
      }
    }
  }

  /** As in tar, a leading slash is dropped, and so are the components to strip. */
  private String normalized(String path) {
    if (path.length() > MAX_PATH_BYTES) {
      throw rejected("a path has more than " + MAX_PATH_BYTES + " bytes");
    }
    StringBuilder result = new StringBuilder(TreeEntry.ROOT);
    int toStrip = strippedComponents;
    for (String name : path.split("/", -1)) {
      if (name.equals("..")) {
        throw rejected("a path must not contain '..'");
      }
      if (name.length() > FileLimits.MAX_NAME_BYTES || name.contains("\0")) {
        throw rejected(
            "a name has at most " + FileLimits.MAX_NAME_BYTES + " bytes, and no zero byte");
      }
      if (!name.isEmpty() && toStrip > 0) {
        toStrip--;
      } else if (!name.isEmpty() && !name.equals(".")) {
        result.append('/').append(name);
      }
    }
    return result.toString();
  }

  private TrivetException rejected(String reason) {
    return ErrorCode.INVALID_ARGUMENT.exception(
        "cannot import " + TreeEntry.quoted(lastPath) + ": " + reason);
  }

  private void advance() {
    try {
      if (current != null) {
        skipRest(current);
      }
      TarArchiveEntry header = tar.next();
      while (header != null && header.getLinkFlag() == VOLUME_LABEL) {
        header = tar.next();
      }
      if (header == null) {
        requireEnd();
      }
      current = header == null ? null : convert(header, tar.paxRecords());
      position = 0;
    } catch (IOException | IllegalArgumentException | ArithmeticException e) {
      throw unreadable(e);
    }
  }

  private void skipRest(Member file) throws IOException {
    for (Range range : file.data()) {
      long start = Math.max(position, range.offset());
      file.copyTo(new Range(start, Math.max(0, range.end() - start)), (_, _) -> {});
    }
    // The library would read a hole at the end of the file, however large.
    var _ = tar.skip(omitsHoles ? 0 : file.attributes().getSizeBytes() - position);
  }

  private ByteString read(long fileOffset, int length) {
    try {
      tar.skipNBytes(omitsHoles ? 0 : fileOffset - position);
      byte[] bytes = new byte[length];
      if (tar.readNBytes(bytes, 0, length) < length) {
        throw new EOFException();
      }
      position = fileOffset + length;
      return UnsafeByteOperations.unsafeWrap(bytes);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** Frees the decompressor, and leaves the source open. */
  @Override
  public void close() throws IOException {
    in.close();
  }

  /**
   * A header that was zeroed looks like the end. Reading on also verifies the compression's
   * checksum.
   */
  private void requireEnd() throws IOException {
    byte[] buffer = new byte[BUFFER_BYTES];
    for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
      for (int i = 0; i < count; i++) {
        if (buffer[i] != 0) {
          throw new IOException(TarInput.DATA_AFTER_END);
        }
      }
    }
  }

  private TrivetException unreadable(Exception cause) {
    String place = lastPath.isEmpty() ? "" : " at or after " + TreeEntry.quoted(lastPath);
    if (cause instanceof EOFException || tar.isExhausted()) {
      return ErrorCode.INVALID_ARGUMENT.exception(
          tar.isArchive()
              ? "the archive is truncated" + place
              : "the input is truncated, or is not a tar archive",
          cause);
    }
    return ErrorCode.INVALID_ARGUMENT.exception(
        !tar.isArchive()
            ? "the input is not a tar archive, or is damaged: " + cause.getMessage()
            : "cannot read the archive" + place + ": " + cause.getMessage(),
        cause);
  }

  private Member convert(TarArchiveEntry header, Map<String, String> pax) throws IOException {
    lastPath =
        pax.getOrDefault(
            PaxRecords.SPARSE_NAME, pax.getOrDefault(PaxRecords.PATH, header.getName()));
    String link = pax.getOrDefault(PaxRecords.LINK_PATH, header.getLinkName());
    int type = type(header);
    omitsHoles = PaxRecords.isLargeSparse(pax);
    long modified = header.getLastModifiedTime().to(TimeUnit.NANOSECONDS);
    FileTime accessed = header.getLastAccessTime();
    Attributes.Builder attributes =
        Attributes.newBuilder()
            .setMode(type | (header.getMode() & Modes.PERMISSION_BITS))
            .setUid(id(header.getLongUserId(), "user id"))
            .setGid(id(header.getLongGroupId(), "group id"))
            .setBirthTimeNanos(birthTime(header, pax))
            .setModifyTimeNanos(modified)
            .setAccessTimeNanos(accessed == null ? modified : accessed.to(TimeUnit.NANOSECONDS));
    FileTime changed = header.getStatusChangeTime();
    if (changed != null) {
      attributes.setChangeTimeNanos(changed.to(TimeUnit.NANOSECONDS));
    }
    List<Range> data = List.of();
    if (header.isLink()) {
      if (link.isEmpty()) {
        throw new IOException("a hard link has no target");
      }
      return new Member(this, attributes.build(), link, List.of(), data, true);
    }
    switch (type) {
      case Modes.REGULAR -> {
        attributes.setSizeBytes(
            omitsHoles
                ? Long.parseLong(pax.getOrDefault(PaxRecords.SPARSE_SIZE, ""))
                : header.getRealSize());
        data = omitsHoles ? tar.readSparseMap(attributes.getSizeBytes()) : data(header);
      }
      case Modes.SYMBOLIC_LINK -> attributes.setSymlinkTarget(TreeEntry.bytes(link));
      case Modes.BLOCK_DEVICE, Modes.CHARACTER_DEVICE -> {
        long major = within(header.getDevMajor(), 12, "major device number");
        long minor = within(header.getDevMinor(), 20, "minor device number");
        attributes.setDevice((int) ((minor & 0xff) | (major << 8) | ((minor & ~0xffL) << 12)));
      }
      default -> {}
    }
    return new Member(
        this,
        attributes.build(),
        "",
        xattrs(pax),
        data,
        FileTime.from(modified, TimeUnit.NANOSECONDS).equals(header.getLastModifiedTime()));
  }

  /** 0 if the entry has none. */
  private static long birthTime(TarArchiveEntry header, Map<String, String> pax) {
    FileTime ofBsdtar = header.getCreationTime();
    return ofBsdtar == null
        ? Objects.requireNonNullElse(PaxRecords.birthTime(pax), 0L)
        : ofBsdtar.to(TimeUnit.NANOSECONDS);
  }

  private static int type(TarArchiveEntry header) throws IOException {
    return switch (header.getLinkFlag()) {
      case TarConstants.LF_NORMAL,
          TarConstants.LF_OLDNORM,
          TarConstants.LF_CONTIG,
          TarConstants.LF_GNUTYPE_SPARSE,
          TarConstants.LF_LINK ->
          header.isDirectory() ? Modes.DIRECTORY : Modes.REGULAR;
      case TarConstants.LF_DIR -> Modes.DIRECTORY;
      case TarConstants.LF_SYMLINK -> Modes.SYMBOLIC_LINK;
      case TarConstants.LF_CHR -> Modes.CHARACTER_DEVICE;
      case TarConstants.LF_BLK -> Modes.BLOCK_DEVICE;
      case TarConstants.LF_FIFO -> Modes.FIFO;
      default ->
          throw new IOException(
              "entries of type %s, as in incremental or multi-volume archives, are not supported"
                  .formatted(TreeEntry.quoted(Character.toString(header.getLinkFlag() & 0xff))));
    };
  }

  private static List<Range> data(TarArchiveEntry header) throws IOException {
    Stream<Range> ranges =
        header.isSparse()
            ? header.getOrderedSparseHeaders().stream()
                .map(each -> new Range(each.getOffset(), each.getNumbytes()))
            : Stream.of(new Range(0, header.getSize()));
    return ranges.filter(range -> range.length() > 0).toList();
  }

  /** An ACL's attribute has numeric ids, so it is preferred to the text. */
  private static List<Xattr> xattrs(Map<String, String> pax) throws IOException {
    Map<ByteString, ByteString> values = new LinkedHashMap<>();
    pax.forEach((keyword, value) -> {
      if (keyword.startsWith(PaxRecords.XATTR)) {
        values.put(PaxRecords.xattrName(keyword), TreeEntry.bytes(value));
      }
    });
    for (Map.Entry<ByteString, String> kind : PaxRecords.ACLS.entrySet()) {
      ByteString stored = values.remove(kind.getKey());
      String text = pax.getOrDefault(kind.getValue(), "");
      if (stored != null || !text.isBlank()) {
        PosixAcl acl = stored == null ? AclText.parse(text) : PosixAcl.parse(stored);
        if (acl == null) {
          throw new IOException("an ACL is malformed");
        }
        if (!acl.isMinimal() || kind.getKey().equals(PosixAcl.DEFAULT)) {
          values.put(kind.getKey(), acl.toBytes());
        }
      }
    }
    return values.entrySet().stream()
        .map(each -> Xattr.newBuilder().setName(each.getKey()).setValue(each.getValue()).build())
        .toList();
  }

  /** The library reads the ids in a header as signed 32-bit numbers. */
  private static int id(long value, String what) throws IOException {
    return (int) (value == (int) value ? value : within(value, 32, what));
  }

  private static long within(long value, int bits, String what) throws IOException {
    if (value >>> bits != 0) {
      throw new IOException("the %s %d has more than %d bits".formatted(what, value, bits));
    }
    return value;
  }
}

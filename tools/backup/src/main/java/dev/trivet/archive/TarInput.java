package dev.trivet.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.tree.Range;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.apache.commons.compress.archivers.tar.TarUtils;
import org.jspecify.annotations.Nullable;

/**
 * Commons Compress's reader, made strict: it verifies header checksums, requires the end marker,
 * limits the size of an entry's headers, and keeps the bytes of pax records.
 */
final class TarInput extends TarArchiveInputStream {
  static final String DATA_AFTER_END = "data follows the end marker";

  /** Of one entry, including the map of a sparse file. */
  private static final int MAX_HEADER_BYTES = 8 << 20;

  /** The library recurses for each extension header. */
  private static final int MAX_EXTENSIONS = 16;

  /** In a GNU sparse header. The library cannot read the binary form of this field. */
  private static final int GNU_REAL_SIZE_OFFSET = 483;

  private final Source source;
  private final ByteArrayOutputStream pax = new ByteArrayOutputStream();
  private ByteArrayInputStream forLibrary = new ByteArrayInputStream(new byte[0]);
  private int headers;
  private boolean expectsHeader;
  private boolean hasEnded;
  private boolean hasHeader;

  TarInput(InputStream in) {
    this(new Source(in));
  }

  private TarInput(Source source) {
    // With larger blocks, the library would skip what follows the end marker.
    super(source, TarConstants.DEFAULT_RCDSIZE, ISO_8859_1.name());
    this.source = source;
  }

  /** Returns null at the end marker. The previous entry's content must have been read. */
  @Nullable TarArchiveEntry next() throws IOException {
    pax.reset();
    headers = 0;
    source.allowance = MAX_HEADER_BYTES;
    TarArchiveEntry entry = getNextEntry();
    source.allowance = Long.MAX_VALUE;
    return entry;
  }

  /** The pax records of the entry that {@link #next} returned. */
  Map<String, String> paxRecords() throws IOException {
    return PaxRecords.decode(pax.toString(ISO_8859_1));
  }

  /** Whether the input began with a valid header. */
  boolean isArchive() {
    return hasHeader;
  }

  /** Whether the input has ended, so that a failure is due to truncation. */
  boolean isExhausted() {
    return source.isExhausted;
  }

  @Override
  public @Nullable TarArchiveEntry getNextEntry() throws IOException {
    if (++headers > MAX_EXTENSIONS) {
      throw new IOException("an entry has more than " + MAX_EXTENSIONS + " headers");
    }
    expectsHeader = true;
    forLibrary = new ByteArrayInputStream(new byte[0]);
    return super.getNextEntry();
  }

  @Override
  protected byte @Nullable [] readRecord() throws IOException {
    byte[] record = super.readRecord();
    if (hasEnded && !isEOFRecord(record)) {
      throw new IOException(DATA_AFTER_END);
    }
    if (expectsHeader) {
      expectsHeader = false;
      if (record == null) {
        throw new EOFException();
      }
      hasEnded = isEOFRecord(record);
      if (!hasEnded && !hasChecksum(record)) {
        throw new IOException("a header has a wrong checksum");
      }
      hasHeader = true;
      if (record[TarConstants.LF_OFFSET] == TarConstants.LF_GNUTYPE_SPARSE
          && record[GNU_REAL_SIZE_OFFSET] < 0) {
        throw new IOException("a sparse file of 8 GiB or more needs tar's --format=posix");
      }
    }
    return record;
  }

  static boolean hasChecksum(byte[] header) {
    try {
      return TarUtils.verifyCheckSum(header);
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    if (!getCurrentEntry().isPaxHeader()) {
      return super.read(buffer, offset, length);
    }
    if (forLibrary.available() == 0) {
      ByteArrayOutputStream content = new ByteArrayOutputStream();
      byte[] chunk = new byte[TarConstants.DEFAULT_RCDSIZE];
      for (int count; (count = super.read(chunk, 0, chunk.length)) > 0; ) {
        content.write(chunk, 0, count);
      }
      content.writeTo(pax);
      String text = content.toString(ISO_8859_1);
      // The library parses this size as an int. Without it, the entry is a plain file to it.
      if (PaxRecords.isLargeSparse(PaxRecords.decode(text))) {
        text = text.replace(" GNU.sparse.", " gnu.sparse.");
      }
      forLibrary = new ByteArrayInputStream(text.getBytes(ISO_8859_1));
    }
    return forLibrary.read(buffer, offset, length);
  }

  /** Reads the map that precedes the data of a sparse file in format 1.0, and its padding. */
  List<Range> readSparseMap(long fileSize) throws IOException {
    source.allowance = MAX_HEADER_BYTES;
    List<Range> ranges = new ArrayList<>();
    long end = 0;
    long dataBytes = 0;
    for (long count = readNumber(); count > 0; count--) {
      Range range = new Range(readNumber(), readNumber());
      if (range.offset() < end || range.length() > fileSize - range.offset()) {
        throw new IOException("the map of a sparse file is malformed");
      }
      end = range.end();
      dataBytes += range.length();
      ranges.add(range);
    }
    long mapBytes = MAX_HEADER_BYTES - source.allowance;
    int padding = Math.floorMod(-mapBytes, TarConstants.DEFAULT_RCDSIZE);
    if (mapBytes + readNBytes(padding).length + dataBytes != getCurrentEntry().getSize()) {
      throw new IOException("the map of a sparse file does not match its data");
    }
    source.allowance = Long.MAX_VALUE;
    return ranges.stream().filter(range -> range.length() > 0).toList();
  }

  private long readNumber() throws IOException {
    long number = 0;
    for (int digit = read(); digit != '\n'; digit = read()) {
      if (digit < '0' || digit > '9') {
        throw new IOException("the map of a sparse file is malformed");
      }
      number = Math.addExact(Math.multiplyExact(number, 10), digit - '0');
    }
    return number;
  }

  /** Reads in order to skip, because a pipe cannot seek and a file seeks beyond its end. */
  private static final class Source extends InputStream {
    private final InputStream in;
    long allowance = Long.MAX_VALUE;
    boolean isExhausted;

    Source(InputStream in) {
      this.in = in;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      // The library takes a short read for the end of a sparse file's range, and shifts the rest.
      int count = in.readNBytes(buffer, offset, length);
      isExhausted |= count < length;
      allowance -= count;
      if (allowance < 0) {
        throw new IOException("the headers of an entry exceed " + MAX_HEADER_BYTES + " bytes");
      }
      return count == 0 && length > 0 ? -1 : count;
    }
  }
}

package dev.trivet.replicate.ratis;

import com.google.common.base.Throwables;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.store.Directories;
import dev.trivet.store.RecordChecksum;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.OptionalInt;
import org.apache.ratis.io.CorruptedFileException;
import org.apache.ratis.protocol.exceptions.ChecksumException;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogFormat;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Truncates an entry that a crash left partly written at the end of the log.
 *
 * <p>Ratis writes into preallocated zeros, so a torn entry has a length and a wrong checksum. Ratis
 * treats that as corruption and would never start again. An entry is torn if it follows the {@link
 * SyncMark} and one of its sectors, or its part of a sector, is still zero: the sync that covers it
 * never returned, so neither it nor a later entry was acknowledged. Any other wrong byte may belong
 * to an acknowledged entry, and the node must not start without it.
 *
 * <p>An entry may legitimately contain zero sectors, and a corrupt length may reach into the zeros
 * after the log. An entry that flipping one bit would repair therefore counts as corrupt, unless
 * that bit would be the only one set in its sector. More flipped bits in such an entry look like a
 * crash.
 *
 * <p>A Ratis 3.3 segment is a header, then for each entry a varint length, the bytes, and the
 * big-endian CRC-32C of both, then zeros.
 */
public final class TornTail {
  private static final Logger LOG = LoggerFactory.getLogger(TornTail.class);

  /** The file name prefix of the open segment, which is followed by its first index. */
  public static final String OPEN_SEGMENT = "log_inprogress_";

  static final String REMEDY =
      ": this node must not continue under its old identity. Empty its data directory, start it,"
          + " and add it with 'trivet cluster add NAME'";

  private static final int SECTOR = 512;
  private static final int MAX_LENGTH_BYTES = 5;
  private static final int PAYLOAD_BITS = 7;
  private static final int MORE = 0x80;

  private static final ByteBuffer BLANK = ByteBuffer.allocate(16 << 10).asReadOnlyBuffer();

  /** The segment's bytes; positions are those in the file. */
  private final ByteBuffer log;

  private TornTail(ByteBuffer log) {
    this.log = log;
  }

  /**
   * Checks and syncs the open segment of each log before Ratis reads it. A killed process may have
   * left entries in the page cache only, and Ratis treats whatever it reads as durable.
   *
   * @param applied the store's applied index; entries up to it were committed
   * @throws TrivetException DATA_CORRUPT for damage that a crash cannot explain
   */
  public static void cut(Path dataDirectory, long applied) throws IOException {
    for (Path directory : RaftFiles.logs(dataDirectory)) {
      long synced = MarkFiles.collect(directory);
      long last = synced;
      List<Segment> segments = Segment.in(directory);
      for (int i = 0; i < segments.size(); i++) {
        Segment segment = segments.get(i);
        if (segment.isOpen()) {
          last = Math.max(last, cutSegment(segment, synced, applied));
        } else {
          repairClosed(segment, i + 1 < segments.size() ? segments.get(i + 1) : null, synced);
        }
      }
      Directories.sync(directory);
      if (last >= 0) {
        MarkFiles.set(directory, last);
      }
    }
  }

  /**
   * Ratis only warns if a closed segment ends before the last entry of its name. That is no damage
   * above the synced index, or if the next segment continues it: a truncation shortens the file
   * before it renames it. The rename is made up for, because the mark will pass that entry.
   */
  private static void repairClosed(Segment segment, @Nullable Segment next, long synced)
      throws IOException {
    long missing = segment.firstIndex() + countEntries(segment.file());
    if (missing > segment.lastIndex()) {
      return;
    }
    if (next == null ? missing <= synced : missing != next.firstIndex()) {
      throw ErrorCode.DATA_CORRUPT.exception(
          "%s is damaged in entry %d%s".formatted(segment.file(), missing, REMEDY));
    }
    // Ratis deletes a segment without entries.
    if (missing > segment.firstIndex()) {
      requireNoRest(segment, missing);
      Files.move(segment.file(), segment.closedAt(missing - 1), StandardCopyOption.ATOMIC_MOVE);
    }
  }

  /** A truncation ends at an entry's border, so anything but zeros after that is damage. */
  private static void requireNoRest(Segment segment, long missing) {
    try {
      var _ = segment.readEnd();
    } catch (IOException e) {
      throw ErrorCode.DATA_CORRUPT.exception(
          "%s is damaged in entry %d%s".formatted(segment.file(), missing, REMEDY), e);
    }
  }

  /** The intact entries at the start of a segment. */
  private static long countEntries(Path segment) throws IOException {
    try (FileChannel channel = FileChannel.open(segment);
        Arena arena = Arena.ofConfined()) {
      TornTail file =
          new TornTail(
              channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size(), arena).asByteBuffer());
      long count = 0;
      int start = Math.min(file.log.limit(), SegmentedRaftLogFormat.getHeaderLength());
      while (file.isIntact(start)) {
        start = file.recordEnd(start);
        count++;
      }
      return count;
    }
  }

  /** The error to report for a failed start of Ratis, which checks the closed segments itself. */
  public static RuntimeException explain(RuntimeException failure) {
    Throwable cause = Throwables.getRootCause(failure);
    if (cause instanceof ChecksumException || cause instanceof CorruptedFileException) {
      return ErrorCode.DATA_CORRUPT.exception("a segment of the log is damaged" + REMEDY, failure);
    }
    return cause instanceof TrivetException rejection ? rejection : failure;
  }

  /** Returns the index of the last entry that stays. */
  private static long cutSegment(Segment open, long synced, long applied) throws IOException {
    Path segment = open.file();
    try (FileChannel channel =
        FileChannel.open(segment, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      End end;
      try (Arena arena = Arena.ofConfined()) {
        end =
            new TornTail(
                    channel
                        .map(FileChannel.MapMode.READ_ONLY, 0, channel.size(), arena)
                        .asByteBuffer())
                .findEnd(open, synced, applied);
      }
      if (end.position() < channel.size()) {
        LOG.warn(
            "{} ends in an entry that was half written at byte {}: it was never acknowledged and"
                + " is truncated",
            segment,
            end.position());
        channel.truncate(end.position());
      }
      channel.force(true);
      return end.lastIndex();
    }
  }

  /**
   * The end of a segment's intact part.
   *
   * @param position where the first torn entry begins; the end of the file if there is none
   * @param lastIndex of the last intact entry; -1 if the segment has none
   */
  private record End(int position, long lastIndex) {}

  private End findEnd(Segment segment, long synced, long applied) {
    long first = segment.firstIndex();
    long index = first;
    int start = Math.min(log.limit(), SegmentedRaftLogFormat.getHeaderLength());
    while (isIntact(start)) {
      start = recordEnd(start);
      index++;
    }
    long last = index == first ? -1 : index - 1;
    if (index > synced && isBlank(start, log.limit())) {
      return new End(log.limit(), last);
    }
    if (index <= Math.max(synced, applied)
        || !isTorn(start)
        || hasFlippedBit(start)
        || hasFlippedLength(start)) {
      throw ErrorCode.DATA_CORRUPT.exception(
          "%s is damaged at byte %d, in entry %d%s"
              .formatted(segment.file(), start, index, REMEDY));
    }
    return new End(start, last);
  }

  private boolean isIntact(int start) {
    if (start == log.limit() || SegmentedRaftLogFormat.isTerminator(log.get(start))) {
      return false;
    }
    int end = recordEnd(start);
    return isInFile(start, end) && RecordChecksum.isRight(log.slice(start, end - start));
  }

  private boolean isInFile(int start, int end) {
    return end - start > RecordChecksum.BYTES && end <= log.limit();
  }

  private boolean hasFlippedBit(int start) {
    return flippedByte(start, recordEnd(start)).isPresent();
  }

  private boolean hasFlippedLength(int start) {
    for (int bit = 0; bit < lengthBytes(start).length * Byte.SIZE; bit++) {
      byte[] other = lengthBytes(start);
      other[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      if (flippedByte(start, recordEnd(start, other)).equals(OptionalInt.of(bit / Byte.SIZE))) {
        return true;
      }
    }
    return false;
  }

  /**
   * The offset of a single flipped bit's byte in the entry. Empty if an unwritten sector explains
   * the damage too.
   */
  private OptionalInt flippedByte(int start, int end) {
    // Most torn entries lack their end. A chance match must not classify them as corrupt.
    if (!isInFile(start, end) || isBlank(end - RecordChecksum.BYTES, end)) {
      return OptionalInt.empty();
    }
    return RecordChecksum.flippedByte(log.slice(start, end - start)).stream()
        .filter(offset -> !isSectorBlank(start + offset, start, end))
        .findAny();
  }

  /** Whether the sector at this position is all zeros within the entry from start to end. */
  private boolean isSectorBlank(int position, int start, int end) {
    int next = nextSector(position);
    return isBlank(Math.max(start, next - SECTOR), Math.min(end, next));
  }

  private boolean isTorn(int start) {
    int end = recordEnd(start);
    if (end > log.limit()) {
      return true;
    }
    for (int from = start; from < end; from = nextSector(from)) {
      if (isSectorBlank(from, start, end)) {
        return true;
      }
    }
    return false;
  }

  /**
   * The end of the entry according to its length, possibly past the end of the file. Returns the
   * end of its first sector if it has no length, and its start if no crash can have produced that
   * length.
   */
  private int recordEnd(int start) {
    if (SegmentedRaftLogFormat.isTerminator(log.get(start))) {
      return Math.min(log.limit(), nextSector(start));
    }
    return recordEnd(start, lengthBytes(start));
  }

  private static int recordEnd(int start, byte[] lengthBytes) {
    int length = 0;
    for (int i = 0; i < lengthBytes.length; i++) {
      byte next = lengthBytes[i];
      length |= (next & (MORE - 1)) << (i * PAYLOAD_BITS);
      if ((next & MORE) == 0) {
        return length < 0 || length > RaftSettings.MAX_ENTRY_BYTES
            ? start
            : start + i + 1 + length + RecordChecksum.BYTES;
      }
    }
    return start;
  }

  /** A copy of the bytes that may be part of an entry's length. */
  private byte[] lengthBytes(int start) {
    byte[] bytes = new byte[Math.min(MAX_LENGTH_BYTES, log.limit() - start)];
    log.get(start, bytes);
    return bytes;
  }

  private static int nextSector(int position) {
    return (position / SECTOR + 1) * SECTOR;
  }

  private boolean isBlank(int from, int to) {
    // After a crash, a segment that had a mark ends in many megabytes of zeros.
    for (int at = from; at < to; at += BLANK.capacity()) {
      int length = Math.min(BLANK.capacity(), to - at);
      if (!log.slice(at, length).equals(BLANK.slice(0, length))) {
        return false;
      }
    }
    return true;
  }
}

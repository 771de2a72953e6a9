package dev.trivet.replicate.ratis;

import static dev.trivet.ratis.SegmentLayout.MARK_POSITION;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.trivet.errors.ErrorCode;
import dev.trivet.ratis.SegmentLayout;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The format of the {@link SyncMark}. A mark is, big-endian: a magic number (8 bytes), the index
 * (8), and the CRC32C of both (4).
 *
 * <p>The file {@code synced} begins with a mark. From feature level 11 on, 8 bytes follow: a second
 * magic number if a segment must have a mark too, and zeros otherwise.
 */
public final class MarkFiles {
  static final String NAME = "synced";

  private static final long MAGIC = 0x5452_4956_5359_4e31L;
  private static final long PROMISE = 0x5452_4956_4d52_4b31L;
  private static final int BYTES = SegmentLayout.MARK_BYTES;
  private static final long NO_ENTRY = -1;

  private MarkFiles() {}

  /** The index in the file; -1 if the file is missing or damaged, which proves nothing. */
  public static long read(Path log) throws IOException {
    return decode(read(log.resolve(NAME), 0, BYTES));
  }

  /**
   * Moves the mark that a crash has left in a segment into the file, and returns the higher index.
   *
   * @throws dev.trivet.errors.TrivetException DATA_CORRUPT if the file promises a mark in vain
   */
  static long collect(Path log) throws IOException {
    List<Path> marked = new ArrayList<>();
    long highest = NO_ENTRY;
    for (Segment segment : Segment.in(log)) {
      if (SegmentLayout.hasMark(Files.size(segment.file()))) {
        marked.add(segment.file());
        highest = Math.max(highest, decode(read(segment.file(), MARK_POSITION, BYTES)));
      }
    }
    if (highest == NO_ENTRY && read(log.resolve(NAME), BYTES, Long.BYTES).getLong() == PROMISE) {
      throw ErrorCode.DATA_CORRUPT.exception(
          "the open segment in %s is missing, or its end is damaged%s"
              .formatted(log, TornTail.REMEDY));
    }
    long index = Math.max(highest, read(log));
    if (!marked.isEmpty()) {
      set(log, index);
    }
    for (Path file : marked) {
      try (FileChannel segment = FileChannel.open(file, WRITE)) {
        segment.truncate(MARK_POSITION).force(true);
      }
    }
    return index;
  }

  /** Durably sets the index of a log that is not running. */
  static void set(Path log, long index) throws IOException {
    store(log, index);
    Directories.sync(log);
  }

  /**
   * Syncs an index, and withdraws the promise of a mark. It has a channel of its own, because an
   * interrupt of the calling thread would close the log thread's.
   */
  static void store(Path log, long index) throws IOException {
    try (FileChannel file = open(log)) {
      writeIndex(file, index);
      if (file.size() > BYTES) {
        write(file, BYTES, ByteBuffer.allocate(Long.BYTES));
      }
      file.force(false);
    }
  }

  /** Durably notes that a segment has a mark, which must be durable already. */
  static void promiseMark(FileChannel file) throws IOException {
    write(file, BYTES, ByteBuffer.allocate(Long.BYTES).putLong(0, PROMISE));
    file.force(false);
  }

  static FileChannel open(Path log) throws IOException {
    return FileChannel.open(log.resolve(NAME), CREATE, WRITE);
  }

  static void writeIndex(FileChannel file, long index) throws IOException {
    write(file, 0, encode(index));
  }

  static void write(FileChannel file, long position, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      file.write(bytes, position + bytes.position());
    }
  }

  /** Has zeros for what the file lacks. */
  private static ByteBuffer read(Path file, long position, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    if (Files.exists(file)) {
      try (FileChannel channel = FileChannel.open(file)) {
        int count;
        do {
          count = channel.read(bytes, position + bytes.position());
        } while (count > 0);
      }
    }
    return bytes.clear();
  }

  static ByteBuffer encode(long index) {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(MAGIC).putLong(index);
    CRC32C checksum = new CRC32C();
    checksum.update(bytes.array(), 0, bytes.position());
    return bytes.putInt((int) checksum.getValue()).flip();
  }

  private static long decode(ByteBuffer stored) {
    long found = stored.getLong(Long.BYTES);
    return stored.equals(encode(found)) ? found : NO_ENTRY;
  }
}

package dev.trivet.journal;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.journal.SegmentManifest;
import dev.trivet.store.ChecksummedFile;
import dev.trivet.store.Directories;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * The segments in a data directory. They are filled with zeros when they are created, so that a
 * sync writes no file system metadata. Nothing exists before the first append.
 *
 * <p>The manifest is outside the segments' directory, so that the loss of either is noticed.
 */
public final class SegmentFiles implements Segments, Closeable {
  private static final long MAGIC = 0x5452_4956_5345_474dL;
  private static final int VERSION = 1;

  /** The JDK keeps a direct buffer of the largest transfer for each thread. */
  private static final int TRANSFER_BYTES = 64 << 10;

  private final Path dataDirectory;
  private final Path directory;
  private final ChecksummedFile manifestFile;
  private final BooleanSupplier hasRoom;
  private final Map<Integer, FileChannel> channels = new ConcurrentHashMap<>();
  private volatile SegmentManifest manifest;
  private volatile boolean isIntact = true;
  private volatile boolean isClosed;

  private SegmentFiles(Path dataDirectory, long memberId, BooleanSupplier hasRoom) {
    this.dataDirectory = dataDirectory;
    this.directory = dataDirectory.resolve("journal");
    this.manifestFile =
        new ChecksummedFile(
            dataDirectory.resolve("segments"),
            MAGIC,
            VERSION,
            "the list of a Trivet node's journal segments");
    this.hasRoom = hasRoom;
    this.manifest =
        SegmentManifest.newBuilder()
            .setMemberId(memberId)
            .setMarker(new SecureRandom().nextLong() | 1)
            .build();
  }

  /** Reads the manifest, and changes no file. */
  public static SegmentFiles open(Path dataDirectory, long memberId, BooleanSupplier hasRoom)
      throws IOException {
    SegmentFiles files = new SegmentFiles(dataDirectory, memberId, hasRoom);
    files.isIntact = files.load();
    return files;
  }

  private boolean load() throws IOException {
    if (Files.notExists(manifestFile.file())) {
      return Files.notExists(directory);
    }
    // A process that was killed may have renamed the manifest without syncing the directory.
    Directories.sync(dataDirectory);
    try {
      SegmentManifest stored = SegmentManifest.parseFrom(manifestFile.read());
      if (stored.getMemberId() == manifest.getMemberId()) {
        manifest = stored;
      }
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.DATA_TOO_NEW) {
        throw e;
      }
      return false;
    }
    return IntStream.range(0, manifest.getCount()).allMatch(this::exists);
  }

  @Override
  public SegmentManifest manifest() {
    return manifest;
  }

  @Override
  public boolean isIntact() {
    return isIntact;
  }

  @Override
  public synchronized void repair(long damagedEpoch) throws IOException {
    save(manifest.toBuilder().setDamagedEpoch(damagedEpoch).build());
    for (int segment = 0; segment < manifest.getCount(); segment++) {
      if (!exists(segment)) {
        fill(segment);
      }
    }
    isIntact = true;
  }

  @Override
  public synchronized int add() throws IOException {
    int segment = manifest.getCount();
    if (segment == 0) {
      // A directory without a manifest would count as a loss.
      save(manifest);
    }
    fill(segment);
    save(manifest.toBuilder().setCount(segment + 1).build());
    return segment;
  }

  @Override
  public boolean hasRoom() {
    return hasRoom.getAsBoolean();
  }

  @Override
  public void write(int segment, int offset, ByteBuffer bytes) throws IOException {
    write(channel(segment), offset, bytes);
  }

  private static void write(FileChannel channel, int offset, ByteBuffer bytes) throws IOException {
    int done = 0;
    while (done < bytes.remaining()) {
      int count = Math.min(TRANSFER_BYTES, bytes.remaining() - done);
      done += channel.write(bytes.slice(bytes.position() + done, count), offset + done);
    }
  }

  @Override
  public void sync(int segment) throws IOException {
    channel(segment).force(false);
  }

  @Override
  public ByteBuffer read(int segment, int offset, int length) throws IOException {
    FileChannel channel = channel(segment);
    ByteBuffer bytes = ByteBuffer.allocate(length);
    while (bytes.position() < length) {
      bytes.limit(Math.min(length, bytes.position() + TRANSFER_BYTES));
      if (channel.read(bytes, offset + bytes.position()) < 0) {
        throw new EOFException(path(segment) + " is truncated");
      }
    }
    return bytes.flip();
  }

  private void fill(int segment) throws IOException {
    if (!Files.isDirectory(directory)) {
      Files.createDirectory(directory);
    }
    try (FileChannel channel =
        FileChannel.open(path(segment), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      // Larger writes would get larger pages in the kernel's cache, which are written back whole.
      ByteBuffer zeros = ByteBuffer.allocate(RecordFormat.BLOCK_BYTES);
      for (int offset = 0; offset < SEGMENT_BYTES; offset += zeros.capacity()) {
        write(channel, offset, zeros);
      }
      channel.force(true);
    }
    Directories.sync(directory);
    Directories.sync(dataDirectory);
  }

  private void save(SegmentManifest next) throws IOException {
    requireOpen();
    manifestFile.write(next.toByteArray());
    Directories.sync(dataDirectory);
    manifest = next;
  }

  private FileChannel channel(int segment) throws IOException {
    FileChannel channel = channels.get(segment);
    return channel != null && channel.isOpen() ? channel : openChannel(segment);
  }

  private synchronized FileChannel openChannel(int segment) throws IOException {
    requireOpen();
    FileChannel channel = channels.get(segment);
    if (channel == null || !channel.isOpen()) {
      channel = FileChannel.open(path(segment), StandardOpenOption.READ, StandardOpenOption.WRITE);
      channels.put(segment, channel);
    }
    return channel;
  }

  private void requireOpen() throws IOException {
    if (isClosed) {
      throw new ClosedChannelException();
    }
  }

  private boolean exists(int segment) {
    return path(segment).toFile().length() >= SEGMENT_BYTES;
  }

  private Path path(int segment) {
    return directory.resolve("segment-" + segment);
  }

  @Override
  public synchronized void close() throws IOException {
    isClosed = true;
    for (FileChannel channel : channels.values()) {
      channel.close();
    }
  }
}

package dev.trivet.cleaner;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.extents.placement.ExtentCapacity;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Upload;
import dev.trivet.state.entry.ExtentId;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Extents in memory. */
final class MemoryExtents implements ExtentStorage {
  final Map<ExtentId, ByteString> files = new HashMap<>();
  final Set<ExtentId> unreadable = new HashSet<>();

  /** The offset of each damaged extent's bad block of 4 KiB. */
  final Map<ExtentId, Long> badBlocks = new HashMap<>();

  /** That of the other members; null if there are none. */
  @Nullable ExtentCapacity fullestRoom;

  long uploadedBytes;
  long reserveBytes;
  long nowMillis = TestVolume.LOG_TIME;

  /** Whether only uploads into the reserve succeed. */
  boolean isFull;

  private final Random ids = new Random(1);

  ExtentId store(ByteString bytes) {
    ExtentId id = new ExtentId(ids.nextLong(), ids.nextLong());
    files.put(id, bytes);
    return id;
  }

  long totalBytes() {
    return files.values().stream().mapToLong(ByteString::size).sum();
  }

  @Override
  public Upload begin() {
    if (isFull) {
      throw ErrorCode.NO_SPACE.exception();
    }
    return new MemoryUpload(false);
  }

  @Override
  public Upload beginPrompt() {
    return begin();
  }

  @Override
  public Upload beginInReserve() {
    return new MemoryUpload(true);
  }

  @Override
  public void read(ExtentId id, long offset, long length, Sink sink) {
    ByteString bytes = files.get(id);
    if (bytes == null || unreadable.contains(id)) {
      throw ErrorCode.EXTENT_UNAVAILABLE.exception();
    }
    Long bad = badBlocks.get(id);
    if (bad != null && offset < bad + 4096 && offset + length > bad) {
      throw ErrorCode.DATA_LOST.exception();
    }
    sink.accept(bytes.substring((int) offset, (int) (offset + length)));
  }

  /** Nothing is unlinked during a step of the cleaner before it has read its sources. */
  @Override
  public Hold hold(List<ExtentId> held) {
    return () -> {};
  }

  @Override
  public void discard(List<ExtentId> discarded) {
    discarded.forEach(files::remove);
  }

  @Override
  public boolean isHere(ExtentId id) {
    return files.containsKey(id);
  }

  @Override
  public Map<ExtentId, Long> sizes(Set<ExtentId> wanted) {
    return wanted.stream()
        .filter(id -> files.containsKey(id) && !badBlocks.containsKey(id))
        .collect(Collectors.toMap(id -> id, _ -> 0L));
  }

  @Override
  public Set<ExtentId> damaged() {
    return Set.copyOf(badBlocks.keySet());
  }

  @Override
  public @Nullable ExtentCapacity fullestRoom() {
    return fullestRoom;
  }

  /** Whether any extent has these bytes. */
  boolean holds(ByteString bytes) {
    return files.values().stream()
        .anyMatch(file -> Bytes.indexOf(file.toByteArray(), bytes.toByteArray()) >= 0);
  }

  @Override
  public long missingCount() {
    return 0;
  }

  @Override
  public long damagedCount() {
    return 0;
  }

  private final class MemoryUpload implements Upload {
    private final ByteString.Output content = ByteString.newOutput();
    private final boolean isInReserve;

    MemoryUpload(boolean isInReserve) {
      this.isInReserve = isInReserve;
    }

    @Override
    public void write(ByteBuffer bytes) {
      byte[] copy = new byte[bytes.remaining()];
      bytes.get(copy);
      content.write(copy, 0, copy.length);
    }

    @Override
    public Extent finish() {
      uploadedBytes += content.size();
      reserveBytes += isInReserve ? content.size() : 0;
      ExtentId id = store(content.toByteString());
      return Extent.newBuilder().setId(id.toByteString()).setSizeBytes(content.size()).build();
    }

    @Override
    public Upload next() {
      throw new UnsupportedOperationException();
    }

    @Override
    public long beganMillis() {
      return nowMillis;
    }

    @Override
    public void close() {}
  }
}

package dev.trivet.api.blobs;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.state.entry.ExtentId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Extents without bytes: uploads keep nothing, and what is held reads as zeros, while all else is
 * swept already.
 */
public final class FakeExtents implements ExtentStorage {
  final List<ExtentId> discarded = new CopyOnWriteArrayList<>();
  private final long beganMillis;
  private final Set<ExtentId> held = ConcurrentHashMap.newKeySet();
  private final AtomicInteger turns = new AtomicInteger();

  /**
   * @param beganMillis when every upload began, by the log's time
   */
  public FakeExtents(long beganMillis) {
    this.beganMillis = beganMillis;
  }

  /** How many uploads had to wait for a turn. */
  int turnCount() {
    return turns.get();
  }

  boolean isAnyHeld() {
    return !held.isEmpty();
  }

  @Override
  public Upload begin() {
    turns.incrementAndGet();
    return upload();
  }

  private Upload upload() {
    return new Upload() {
      @Override
      public void write(ByteBuffer bytes) {}

      @Override
      public Extent finish() {
        return Extent.newBuilder().setId(new ExtentId(1, 2).toByteString()).build();
      }

      @Override
      public Upload next() {
        return upload();
      }

      @Override
      public long beganMillis() {
        return beganMillis;
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public Upload beginPrompt() {
    return begin();
  }

  @Override
  public void read(ExtentId id, long offset, long length, Sink sink) {
    if (!held.contains(id)) {
      throw ErrorCode.EXTENT_UNAVAILABLE.exception();
    }
    sink.accept(ByteString.copyFrom(new byte[Math.toIntExact(length)]));
  }

  @Override
  public Hold hold(List<ExtentId> ids) {
    held.addAll(ids);
    return () -> ids.forEach(held::remove);
  }

  @Override
  public void discard(List<ExtentId> ids) {
    discarded.addAll(ids);
  }

  @Override
  public Map<ExtentId, Long> sizes(Set<ExtentId> ids) {
    return Map.of();
  }

  @Override
  public long missingCount() {
    return 0;
  }

  @Override
  public boolean isHere(ExtentId id) {
    throw new UnsupportedOperationException("only membership changes ask");
  }

  @Override
  public long damagedCount() {
    return 0;
  }
}

package dev.trivet.extents;

import com.google.protobuf.ByteString;
import dev.trivet.common.ByteRanges;
import dev.trivet.common.LostRanges;
import dev.trivet.extents.io.Chunk;
import dev.trivet.extents.placement.ExtentCapacity;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.layout.HolderMap;
import dev.trivet.state.entry.ExtentId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Extents as the API sees them. Methods block: call them on virtual threads.
 *
 * <p>Failures are {@link dev.trivet.errors.TrivetException}s: {@code NO_QUORUM_FOR_DATA} when too
 * few nodes are up, {@code EXTENT_UNAVAILABLE} when no holder that is up has intact bytes, {@code
 * DATA_LOST} when all members are up and none has them, {@code DATA_CORRUPT}, {@code NO_SPACE}.
 */
public interface ExtentStorage {
  /**
   * Starts an extent of unknown length (at most 1 GiB), whose sender may be slow. Waits for a
   * permit, which is held until the upload is closed.
   */
  Upload begin();

  /** Like {@link #begin}, on members that have room for this many bytes. */
  default Upload beginSized(long sizeBytes) {
    return begin();
  }

  /**
   * Delays the end of moves that would expire the extents begun from now on. An open upload does
   * this itself; a sender that pauses between extents needs it.
   */
  default Hold holdEpoch() {
    return () -> {};
  }

  /** No upload that this node is receiving, or will receive, has a lower layout epoch. */
  default long oldestUploadEpoch() {
    return 0;
  }

  /**
   * The cluster's space if a layout spreads the extents; null if every member stores all. Does not
   * block.
   */
  default @Nullable ExtentCapacity spreadRoom() {
    return null;
  }

  /**
   * The space of the fullest reachable member, which limits background work that writes on all
   * members; null if there is only this node's. Waits for the members' responses.
   */
  default @Nullable ExtentCapacity fullestRoom() {
    return null;
  }

  /**
   * The extents of which a reachable member has set a damaged copy aside, up to a limit. Asks the
   * members.
   */
  default Set<ExtentId> damaged() {
    return Set.of();
  }

  /** Reads a whole extent, and returns the bytes of which no member has an intact copy. */
  default ByteRanges lostRanges(ExtentId id, long sizeBytes) {
    return LostRanges.find(
        sizeBytes,
        (offset, length, received) ->
            read(id, offset, length, bytes -> received.accept(bytes.size())));
  }

  /** Starts an extent whose sender already has all bytes. It does not wait behind slow uploads. */
  Upload beginPrompt();

  /**
   * Like {@link #beginPrompt}, for at most 1 MiB. It does not wait behind larger uploads either.
   */
  default Upload beginSmall() {
    return beginPrompt();
  }

  /**
   * Called between the steps of background work; see {@link dev.trivet.extents.io.CommitPriority}.
   */
  default void giveWay() {}

  /**
   * Like {@link #beginPrompt}, for data that a mount has accepted, or a copy that frees more than
   * it takes: it is accepted below the hard limit of {@link DiskSpace}, where there is one.
   */
  default Upload beginInReserve() {
    return beginPrompt();
  }

  /**
   * Reads a range, verified, in order; from another node when this one does not hold it or its copy
   * is damaged.
   *
   * @param length bytes; the range must lie within the extent
   */
  void read(ExtentId id, long offset, long length, Sink sink);

  /** Like {@link #read}, but fills a buffer from its position to its limit. */
  default void readInto(ExtentId id, long offset, ByteBuffer target) {
    read(id, offset, target.remaining(), bytes -> bytes.copyTo(target));
  }

  /**
   * Retains extents even after their last reference is dropped, for a caller that reads many in
   * sequence. Must be called soon after they were looked up in the state.
   */
  Hold hold(List<ExtentId> ids);

  /**
   * The number of referenced extents that this node should hold and lacks. At least 1 until the
   * node has compared the state with its disk.
   */
  long missingCount();

  /**
   * Frees finished extents of a failed upload on all nodes, without waiting. The caller guarantees
   * that no command refers to them or ever will. The sweeper finds the copies that this misses.
   */
  void discard(List<ExtentId> ids);

  /** Which members hold which partitions; empty without a layout. */
  default HolderMap holderMap() {
    return HolderMap.getDefaultInstance();
  }

  /** Selects the extents that this node holds by the current layout; all if there is none. */
  default Predicate<ExtentId> share() {
    return _ -> true;
  }

  /** Whether this node's disk holds the extent. Does not block. */
  boolean isHere(ExtentId id);

  /** Those of the extents for which {@link #isHere} holds. Use it for long lists. */
  default Set<ExtentId> presentAmong(List<ExtentId> ids) {
    return ids.stream().filter(this::isHere).collect(Collectors.toSet());
  }

  /**
   * The sizes of those extents that some node stores; 0 if that node does not report the size.
   * Other nodes are asked only about extents that this one lacks.
   *
   * @throws dev.trivet.errors.TrivetException {@code UNREACHABLE} if an extent was not found and a
   *     node did not respond
   */
  Map<ExtentId, Long> sizes(Set<ExtentId> ids);

  /**
   * Whether a reachable member stores any of up to 10,000 extents.
   *
   * @throws dev.trivet.errors.TrivetException {@code UNREACHABLE} if none does, and another member
   *     did not respond
   */
  default boolean isAnyStored(List<ExtentId> ids) {
    return !sizes(Set.copyOf(ids)).isEmpty();
  }

  /** The number of copies on this node that failed a check and are not repaired yet. */
  long damagedCount();

  /** An extent that is being written to its holders concurrently. Used by one thread. */
  interface Upload extends AutoCloseable {
    /** Sends bytes, and blocks while a majority is slower than the caller. */
    void write(ByteBuffer bytes);

    /** Sends immutable bytes. */
    default void write(ByteString bytes) {
      bytes.asReadOnlyByteBufferList().forEach(this::write);
    }

    /**
     * Sends the next bytes with their checksums. A pooled buffer may be retained instead of copied.
     */
    default void write(Chunk chunk) {
      write(chunk.data());
    }

    /** Completes the extent. When this returns, it is fsynced on a majority of its holders. */
    Extent finish();

    /**
     * Starts the same sender's next extent without waiting for another permit. Must be called
     * between {@link #finish} and {@link #close}.
     */
    Upload next();

    /**
     * The size at which a sender that can continue in another extent should, because the holders
     * may fill up.
     */
    default long advisedBytes() {
      return ExtentFormat.MAX_PAYLOAD_BYTES;
    }

    /** The log time when the upload began, for the command that will reference the extent. */
    long beganMillis();

    /** Releases the permit, and abandons the extent if it is not finished. */
    @Override
    void close();
  }

  /** Keeps extents from being unlinked until it is closed. Must be closed exactly once. */
  interface Hold extends AutoCloseable {
    @Override
    void close();
  }

  /** Receives verified bytes in order. */
  @FunctionalInterface
  interface Sink {
    void accept(ByteString bytes);
  }
}

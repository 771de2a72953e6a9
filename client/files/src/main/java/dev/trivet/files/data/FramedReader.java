package dev.trivet.files.data;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.client.internal.frames.NearestCalls;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.ExtentSlice;
import dev.trivet.frames.RangeRead;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.files.Operation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a session's files over framed connections: by extent where the {@link SliceCache} knows the
 * slices, and otherwise by inode. Thread-safe.
 *
 * <p>Each change must reach {@link LogPositions} first and this class second. A load that misses
 * the first step is then discarded or updated by the second.
 */
final class FramedReader {
  private static final Logger LOG = LoggerFactory.getLogger(FramedReader.class);

  private final SliceCache cache = SliceCache.PROCESS;
  private final long mount = cache.newMount();
  private final NearestCalls calls;
  private final long sessionId;
  private final LogPositions positions;

  /** Of the response to the last mutation. */
  @GuardedBy("this") private long lastIndex;

  FramedReader(NearestCalls calls, long sessionId, LogPositions positions) {
    this.calls = calls;
    this.sessionId = sessionId;
    this.positions = positions;
  }

  /** As {@link ReadAhead.Source#read}, or {@link NearestCalls#UNSERVED} after any failure. */
  int read(long inode, long offset, ByteBuffer target) {
    int filled = 0;
    try {
      while (filled < target.remaining()) {
        long at = offset + filled;
        int inWindow = SliceWindow.BYTES - (int) (at % SliceWindow.BYTES);
        int length = Math.min(target.remaining() - filled, Math.min(inWindow, RangeRead.MAX_BYTES));
        int count = readInWindow(inode, at, target.slice(target.position() + filled, length));
        if (count < length) {
          return count == NearestCalls.UNSERVED ? count : filled + count;
        }
        filled += count;
      }
      return filled;
    } catch (TrivetException e) {
      LOG.debug("failed to read inode {} over a framed connection", inode, e);
      return NearestCalls.UNSERVED;
    }
  }

  private int readInWindow(long inode, long offset, ByteBuffer target) {
    long end = offset + target.remaining();
    List<ExtentSlice> slices = cache.find(file(inode), offset, end, this::load);
    RangeRead range = range(inode, offset, target.remaining());
    if (!slices.isEmpty()) {
      try {
        return readFromHolders(range, slices, target);
      } catch (TrivetException _) {
        // Usually the cleaner has moved the bytes. Any other error recurs below.
        cache.forget(file(inode), offset, end);
      }
    }
    return calls.call(RangeRead.READ_FILE, range.encode(List.of()), target);
  }

  /** Makes one request to each node that is needed. Without a layout, that is only the nearest. */
  private int readFromHolders(RangeRead range, List<ExtentSlice> slices, ByteBuffer target) {
    Map<String, List<ExtentSlice>> byHolder = new HashMap<>();
    for (ExtentSlice slice : slices) {
      byHolder
          .computeIfAbsent(calls.holderOf(slice.partition()), _ -> new ArrayList<>())
          .add(slice);
    }
    if (byHolder.size() == 1) {
      return calls.call(
          byHolder.keySet().iterator().next(),
          RangeRead.READ_EXTENTS,
          range.encode(slices),
          target);
    }
    for (Map.Entry<String, List<ExtentSlice>> part : byHolder.entrySet()) {
      int length = part.getValue().stream().mapToInt(ExtentSlice::length).sum();
      ByteBuffer request = range(range.inode(), range.offset(), length).encode(part.getValue());
      ByteBuffer joined = ByteBuffer.allocate(length);
      if (calls.call(part.getKey(), RangeRead.READ_EXTENTS, request, joined) != length) {
        return NearestCalls.UNSERVED;
      }
      int at = 0;
      for (ExtentSlice slice : part.getValue()) {
        target.put(
            target.position() + (int) (slice.offset() - range.offset()),
            joined,
            at,
            slice.length());
        at += slice.length();
      }
    }
    return range.length();
  }

  private SliceCache.@Nullable Loaded load(long inode, long start) {
    RangeRead range = range(inode, start, SliceWindow.BYTES);
    if (range.contentIndex() == 0) {
      // A mutation with an unknown outcome may still be applied.
      return null;
    }
    ByteBuffer response =
        ByteBuffer.allocate(Long.BYTES + RangeRead.MAX_SLICES * ExtentSlice.BYTES);
    int length = calls.call(RangeRead.READ_MAP, range.encode(List.of()), response);
    if (length == NearestCalls.UNSERVED) {
      return null;
    }
    long maxIndex = response.limit(length).getLong();
    return new SliceCache.Loaded(ExtentSlice.decodeAll(response), maxIndex);
  }

  private RangeRead range(long inode, long offset, int length) {
    return new RangeRead(
        sessionId, positions.accessIndex(), positions.contentIndex(inode), inode, offset, length);
  }

  /** As {@link LogPositions#mutated}. */
  synchronized void mutated(MutateRequest request, long index) {
    // A response's index is only an upper bound, so it says nothing of a mutation that overlaps it.
    long appliedAfter = index == 0 || request.getFollows() != 0 ? 0 : lastIndex;
    lastIndex = Math.max(lastIndex, index);
    for (Operation operation : request.getOperationsList()) {
      if (operation.hasWrite() && !operation.getWrite().getAppend()) {
        SliceCache.FileId file = file(operation.getWrite().getInode());
        operation
            .getWrite()
            .getSlicesList()
            .forEach(slice -> cache.written(file, slice, appliedAfter));
      } else {
        ContentChange change = ContentChange.of(operation);
        if (change.equals(ContentChange.ANY)) {
          cache.forgetMount(mount);
        } else {
          cache.forget(file(change.inode()), change.from(), change.to());
        }
      }
    }
  }

  /** Any part of the file may have changed. */
  void changed(long inode) {
    cache.forget(file(inode), 0, Long.MAX_VALUE);
  }

  private SliceCache.FileId file(long inode) {
    return new SliceCache.FileId(mount, inode);
  }
}

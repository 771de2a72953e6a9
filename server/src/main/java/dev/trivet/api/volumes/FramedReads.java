package dev.trivet.api.volumes;

import dev.trivet.api.edge.Calls;
import dev.trivet.api.frames.FrameCall;
import dev.trivet.api.frames.FrameHandler;
import dev.trivet.api.frames.FrameRouter;
import dev.trivet.api.metrics.FrameMetrics;
import dev.trivet.api.metrics.RequestMetrics;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.frames.ExtentSlice;
import dev.trivet.frames.RangeRead;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Serves the {@link RangeRead}s of mounts (docs/adr/0005). Thread-safe.
 *
 * <p>An extent may hold deleted bytes. So only a writable session of the extent's own volume may
 * read it by id: that session could also put any range of it into a file.
 */
public final class FramedReads {
  private static final int CACHED_OWNERS = 1 << 15;

  /** With inline slices of 64 KiB, 1 MiB in memory. */
  private static final int SLICES_AT_ONCE = 16;

  private static final int MAX_MAP_RANGE_BYTES = 16 << 20;

  private final CommandLog log;
  private final Store store;
  private final ExtentStorage extents;

  /** Indexed by the low bits of the extent's id, which is random. */
  private final AtomicReferenceArray<Owner> owners = new AtomicReferenceArray<>(CACHED_OWNERS);

  private record Owner(ExtentId extent, long volumeId) {}

  /** A session is checked again whenever an entry has been applied. */
  private record SessionCheck(long sessionId, long appliedIndex) {}

  private interface Read {
    ByteBuffer serve(FrameCall call, RangeRead range, SessionRecord session);
  }

  public FramedReads(CommandLog log, Store store, ExtentStorage extents) {
    this.log = log;
    this.store = store;
    this.extents = extents;
  }

  public void register(FrameRouter router, RequestMetrics metrics) {
    router.register(
        RangeRead.READ_FILE,
        handler((call, range, _) -> readFile(call, range), metrics.frames("read_file")));
    router.register(RangeRead.READ_MAP, handler(this::readMap, metrics.frames("read_map")));
    router.register(
        RangeRead.READ_EXTENTS, handler(this::readExtents, metrics.frames("read_extents")));
    router.register(
        RangeRead.READ_HOLDERS,
        call -> {
          call.caller().requireUser();
          return ByteBuffer.wrap(extents.holderMap().toByteArray());
        });
  }

  private FrameHandler handler(Read read, FrameMetrics metrics) {
    return call -> {
      long start = System.nanoTime();
      String volume = "";
      Status.Code code = Status.Code.INTERNAL;
      int sent = 0;
      try {
        RangeRead range = RangeRead.decode(call.payload());
        SessionRecord session = requireSession(call, range);
        volume = session.getVolume();
        ByteBuffer response = read.serve(call, range, session);
        code = Status.Code.OK;
        sent = response.remaining();
        return response;
      } catch (RuntimeException e) {
        TrivetException error = FrameRouter.errorOf(e);
        code = error.code().grpcCode();
        throw error;
      } finally {
        metrics.record(volume, code, System.nanoTime() - start, call.payload().limit(), sent);
      }
    };
  }

  private SessionRecord requireSession(FrameCall call, RangeRead range) {
    awaitApplied(range.accessIndex());
    return call.caller()
        .authorize(
            new SessionCheck(range.sessionId(), log.appliedIndex()),
            (caller, rows) -> {
              SessionRecord session = VolumeQueries.requireSession(rows, range.sessionId());
              caller.storage(rows).requireRead(session);
              return session;
            });
  }

  private ByteBuffer readFile(FrameCall call, RangeRead range) {
    awaitApplied(range.contentIndex());
    ReadFileRequest request =
        ReadFileRequest.newBuilder()
            .setSessionId(range.sessionId())
            .setInode(range.inode())
            .setOffset(range.offset())
            .setLength(range.length())
            .build();
    FileDownload.IntoBuffer output = outputFor(call, range);
    new FileDownload(store, call.caller().uncached(), request, output).send();
    return output.target().flip();
  }

  private ByteBuffer readMap(FrameCall call, RangeRead range, SessionRecord session) {
    requireAtMost(range, MAX_MAP_RANGE_BYTES);
    awaitApplied(range.contentIndex());
    List<ExtentSlice> found = new ArrayList<>();
    try (ReadView view = store.view()) {
      VolumeView files = ReadableFiles.of(call.caller().uncached(), view, range.sessionId(), "");
      long size = VolumeQueries.attributes(files.rows(), files.id(), range.inode()).getSizeBytes();
      long end = Math.min(size, range.offset() + range.length());
      long at = range.offset();
      for (int seen = 0; at < end && seen < RangeRead.MAX_SLICES; seen += SLICES_AT_ONCE) {
        List<Slice> slices =
            VolumeQueries.slices(
                files.rows(), files.id(), range.inode(), at, end - at, SLICES_AT_ONCE);
        slices.stream().filter(Slice::hasExtent).map(ExtentSlice::of).forEach(found::add);
        at =
            slices.size() < SLICES_AT_ONCE
                ? end
                : slices.getLast().getOffset() + slices.getLast().getLength();
      }
    }
    found.removeIf(slice -> !isReadable(idOf(slice), session));
    ByteBuffer response = ByteBuffer.allocate(Long.BYTES + found.size() * ExtentSlice.BYTES);
    response.putLong(Math.max(log.committedIndex(), log.appliedIndex()));
    found.forEach(slice -> slice.encode(response));
    return response.flip();
  }

  private ByteBuffer readExtents(FrameCall call, RangeRead range, SessionRecord session) {
    List<ExtentSlice> slices = ExtentSlice.decodeAll(call.payload());
    long total = 0;
    for (ExtentSlice slice : slices) {
      total += Integer.toUnsignedLong(slice.length());
      requireReadable(idOf(slice), range, session);
    }
    if (total != range.length()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the slices have " + total + " bytes, and the range has " + range.length());
    }
    FileDownload.IntoBuffer output = outputFor(call, range);
    for (ExtentSlice slice : slices) {
      output.extent(idOf(slice), slice.extentOffset(), slice.length());
    }
    return output.target().flip();
  }

  private void requireReadable(ExtentId id, RangeRead range, SessionRecord session) {
    if (isReadable(id, session)) {
      return;
    }
    // This node may not have applied the write that added the extent.
    awaitApplied(range.contentIndex());
    if (!isReadable(id, session)) {
      throw ErrorCode.PRECONDITION_FAILED.exception(
          "this node has no extent " + id + " that the session may read");
    }
  }

  /** With a layout, this includes the extents on other members, which this node can forward. */
  private boolean isReadable(ExtentId id, SessionRecord session) {
    return !session.getIsReadOnly()
        && session.getSnapshotGeneration() == 0
        && (extents.isHere(id) || extents.spreadRoom() != null)
        && volumeOf(id) == session.getVolumeId();
  }

  /** Returns 0 if the extent belongs to no volume. */
  private long volumeOf(ExtentId id) {
    int slot = (int) id.low() & (CACHED_OWNERS - 1);
    Owner cached = owners.get(slot);
    if (cached != null && cached.extent().equals(id)) {
      return cached.volumeId();
    }
    try (ReadView view = store.view()) {
      ExtentRecord extent = ObjectQueries.extent(view, id);
      if (extent == null) {
        return 0;
      }
      owners.set(slot, new Owner(id, extent.getVolumeId()));
      return extent.getVolumeId();
    }
  }

  private FileDownload.IntoBuffer outputFor(FrameCall call, RangeRead range) {
    requireAtMost(range, RangeRead.MAX_BYTES);
    return new FileDownload.IntoBuffer(extents, call.buffers().apply(range.length()));
  }

  private static void requireAtMost(RangeRead range, int limit) {
    if (range.length() > limit) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the range has " + range.length() + " bytes; the limit is " + limit);
    }
  }

  private static ExtentId idOf(ExtentSlice slice) {
    return new ExtentId(slice.idHigh(), slice.idLow());
  }

  private void awaitApplied(long index) {
    if (index <= 0 || log.appliedIndex() < index) {
      Calls.await(log.readBarrier());
    }
  }
}

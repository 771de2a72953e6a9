package dev.trivet.api.volumes;

import com.google.protobuf.ByteString;
import dev.trivet.api.auth.Caller;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.files.Slice;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads a range of a file. Slices are looked up a few at a time, each time from the current state
 * and with a fencing check, so that no view is held while bytes are sent.
 *
 * <p>Confined to the stream's thread.
 */
final class FileDownload {
  private static final int MESSAGE_BYTES = 256 << 10;

  /** With inline slices of 64 KiB, 4 MiB in memory. */
  private static final int SLICES_AT_ONCE = 64;

  private static final ByteString ZEROS = ByteString.copyFrom(new byte[MESSAGE_BYTES]);

  private final Store store;
  private final Caller caller;
  private final ReadFileRequest request;
  private final Output output;

  /** Slices from one view, and the offset up to which they and the holes between them reach. */
  private record Part(List<Slice> slices, long end, boolean isLast) {}

  FileDownload(Store store, Caller caller, ReadFileRequest request, Output output) {
    this.store = store;
    this.caller = caller;
    this.request = request;
    this.output = output;
  }

  /** To be called once the store is as current as the request demands. */
  void send() {
    long at = request.getOffset();
    Part part;
    do {
      part = next(at);
      for (Slice slice : part.slices()) {
        sendZeros(slice.getOffset() - at);
        sendSlice(slice);
        at = slice.getOffset() + slice.getLength();
      }
      sendZeros(part.end() - at);
      at = part.end();
    } while (!part.isLast());
    output.end();
  }

  private Part next(long at) {
    try (ReadView view = store.view()) {
      VolumeView files =
          ReadableFiles.of(caller, view, request.getSessionId(), request.getVolume());
      long size =
          VolumeQueries.attributes(files.rows(), files.id(), request.getInode()).getSizeBytes();
      long left = request.getLength() - (at - request.getOffset());
      // Queried even if nothing is left to read, so that an inode that is not a file is still
      // rejected.
      List<Slice> slices =
          VolumeQueries.slices(
              files.rows(),
              files.id(),
              request.getInode(),
              at,
              Math.min(left, Math.max(0, size - at)),
              SLICES_AT_ONCE);
      if (slices.size() < SLICES_AT_ONCE) {
        return new Part(slices, Math.min(size, at + Math.min(left, Long.MAX_VALUE - at)), true);
      }
      Slice last = slices.getLast();
      return new Part(slices, last.getOffset() + last.getLength(), false);
    }
  }

  private void sendSlice(Slice slice) {
    if (slice.hasExtent()) {
      output.extent(
          ExtentId.of(slice.getExtent().getExtentId()),
          slice.getExtent().getOffset(),
          slice.getLength());
    } else if (slice.hasInline()) {
      output.bytes(slice.getInline());
    } else {
      sendZeros(slice.getLength());
    }
  }

  private void sendZeros(long count) {
    for (long left = count; left > 0; left -= ZEROS.size()) {
      output.bytes(ZEROS.substring(0, (int) Math.min(left, ZEROS.size())));
    }
  }

  /** Receives the range in order. */
  interface Output {
    void bytes(ByteString bytes);

    void extent(ExtentId id, long offset, long length);

    default void end() {}
  }

  /** Fills a buffer, which must have room for the range. */
  record IntoBuffer(ExtentStorage extents, ByteBuffer target) implements Output {
    @Override
    public void bytes(ByteString bytes) {
      bytes.copyTo(target);
    }

    @Override
    public void extent(ExtentId id, long offset, long length) {
      extents.readInto(id, offset, target.slice(target.position(), (int) length));
      target.position(target.position() + (int) length);
    }
  }

  /** Produces messages of 256 KiB. */
  static final class IntoMessages implements Output {
    private final ExtentStorage extents;
    private final Consumer<ByteString> sink;

    /** Bytes that do not fill a message yet. */
    private ByteString collected = ByteString.EMPTY;

    IntoMessages(ExtentStorage extents, Consumer<ByteString> sink) {
      this.extents = extents;
      this.sink = sink;
    }

    @Override
    public void extent(ExtentId id, long offset, long length) {
      extents.read(id, offset, length, this::bytes);
    }

    @Override
    public void end() {
      if (!collected.isEmpty()) {
        flush();
      }
    }

    @Override
    public void bytes(ByteString bytes) {
      collected = collected.concat(bytes);
      while (collected.size() >= MESSAGE_BYTES) {
        flush();
      }
    }

    private void flush() {
      int size = Math.min(collected.size(), MESSAGE_BYTES);
      sink.accept(collected.substring(0, size));
      collected = collected.substring(size);
    }
  }
}

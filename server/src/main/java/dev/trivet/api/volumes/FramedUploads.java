package dev.trivet.api.volumes;

import dev.trivet.api.auth.Caller;
import dev.trivet.api.frames.ConnectionHandler;
import dev.trivet.api.frames.FrameCall;
import dev.trivet.api.frames.FrameRouter;
import dev.trivet.api.metrics.FrameMetrics;
import dev.trivet.api.metrics.RequestMetrics;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.io.Chunk;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.proto.api.WriteExtentResponse;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Receives the uploads of one client connection as {@link ExtentFrames}. Confined to its thread.
 */
public final class FramedUploads implements ConnectionHandler {
  private final Function<Caller, ExtentUpload> uploads;
  private final FrameMetrics metrics;
  private @Nullable ExtentUpload upload;
  private long announcedBytes;
  private long beganNanos;

  private FramedUploads(Function<Caller, ExtentUpload> uploads, FrameMetrics metrics) {
    this.uploads = uploads;
    this.metrics = metrics;
  }

  /** Adds the frame types. An upload counts as one request in the metrics. */
  public static void register(FrameRouter router, VolumesService volumes, RequestMetrics requests) {
    FrameMetrics metrics = requests.frames("write_extent");
    router.registerPerConnection(
        List.of(ExtentFrames.BEGIN, ExtentFrames.DATA, ExtentFrames.END),
        () -> new FramedUploads(volumes::newUpload, metrics));
  }

  @Override
  public ByteBuffer handle(int type, FrameCall call) {
    try {
      return switch (type) {
        case ExtentFrames.BEGIN -> begin(call);
        case ExtentFrames.DATA -> write(call);
        default -> finish();
      };
    } catch (RuntimeException e) {
      TrivetException error = FrameRouter.errorOf(e);
      end(error.code().grpcCode());
      throw error;
    }
  }

  private ByteBuffer begin(FrameCall call) {
    if (upload != null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the previous upload has not ended");
    }
    long sessionId = call.payload().getLong();
    announcedBytes = call.payload().getLong();
    if (announcedBytes <= 0 || announcedBytes > ExtentUpload.MAX_EXTENT_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an extent has 1 to " + ExtentUpload.MAX_EXTENT_BYTES + " bytes, got " + announcedBytes);
    }
    beganNanos = System.nanoTime();
    upload = uploads.apply(call.caller().uncached());
    upload.begin(sessionId, announcedBytes);
    return ByteBuffer.allocate(0);
  }

  private ByteBuffer write(FrameCall call) {
    ExtentUpload open = requireUpload();
    Chunk chunk = Chunk.parse(open.sizeBytes(), call.payload(), call.requestBuffer());
    if (chunk.length() > announcedBytes - open.sizeBytes()) {
      throw wrongSize(open.sizeBytes() + chunk.length());
    }
    open.write(chunk);
    return ByteBuffer.allocate(0);
  }

  private ByteBuffer finish() {
    ExtentUpload open = requireUpload();
    if (open.sizeBytes() != announcedBytes) {
      throw wrongSize(open.sizeBytes());
    }
    WriteExtentResponse response = open.finish();
    end(Status.Code.OK);
    return ByteBuffer.wrap(response.toByteArray());
  }

  private TrivetException wrongSize(long sizeBytes) {
    return ErrorCode.INVALID_ARGUMENT.exception(
        "the upload announced " + announcedBytes + " bytes, got " + sizeBytes);
  }

  private ExtentUpload requireUpload() {
    if (upload == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("no upload has begun");
    }
    return upload;
  }

  private void end(Status.Code code) {
    ExtentUpload open = upload;
    if (open != null) {
      upload = null;
      open.close();
      metrics.record(
          open.volume(),
          code,
          System.nanoTime() - beganNanos,
          Math.toIntExact(open.sizeBytes()),
          0);
    }
  }

  @Override
  public void close() {
    end(Status.Code.CANCELLED);
  }
}

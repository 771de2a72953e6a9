package dev.trivet.api.volumes;

import static java.util.Objects.requireNonNull;

import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.RequestStream;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.extents.io.Chunk;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.proto.api.WriteExtentRequest;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives one extent, as the messages of a gRPC call or from {@link FramedUploads}. Bytes are
 * written to the disks as they arrive, and are swept if no mutation ever refers to them.
 *
 * <p>Confined to its call.
 */
final class ExtentUpload
    implements RequestStream.Receiver<WriteExtentRequest, WriteExtentResponse> {
  static final long MAX_EXTENT_BYTES = 1L << 30;

  private final CommandLog log;
  private final Store store;
  private final ExtentStorage extents;
  private final SpaceMonitor space;
  private final Caller caller;
  private long sizeBytes;
  private String volume = "";

  /** Null until the first message. */
  private ExtentStorage.@Nullable Upload upload;

  ExtentUpload(
      CommandLog log, Store store, ExtentStorage extents, SpaceMonitor space, Caller caller) {
    this.space = space;
    this.caller = caller;
    this.log = log;
    this.store = store;
    this.extents = extents;
  }

  @Override
  public void accept(WriteExtentRequest message) {
    if (upload == null) {
      begin(message.getSessionId(), MAX_EXTENT_BYTES);
    }
    write(message.getData().size(), open -> open.write(message.getData()));
  }

  void write(Chunk chunk) {
    write(chunk.length(), open -> open.write(chunk));
  }

  private void write(int length, Consumer<ExtentStorage.Upload> writing) {
    if (length > MAX_EXTENT_BYTES - sizeBytes) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an extent has at most "
              + MAX_EXTENT_BYTES
              + " bytes, got "
              + (sizeBytes + length)
              + " so far");
    }
    sizeBytes += length;
    try {
      writing.accept(requireNonNull(upload));
    } catch (TrivetException e) {
      throw space.explain(e);
    }
  }

  /** The bytes so far. */
  long sizeBytes() {
    return sizeBytes;
  }

  /** Empty until the caller has been authorized. */
  String volume() {
    return volume;
  }

  /** Authorizes the caller, and waits for an upload permit. */
  void begin(long sessionId, long maxBytes) {
    boolean isFull = space.isAtSoftLimit();
    // On a full disk the session's lease decides, which a node that lags may not know yet.
    if (isFull || !isLiveHere(sessionId)) {
      Calls.awaitBarrier(log.readBarrier());
    }
    boolean isOfMount;
    try (ReadView view = store.view()) {
      SessionRecord session = VolumeQueries.requireSession(view, sessionId);
      caller.storage(view).requireWrite(session);
      volume = session.getVolume();
      isOfMount = session.hasLease();
    }
    if (isOfMount && isFull) {
      // A mount stops accepting data at that limit, so it has promised to store this.
      upload = extents.beginInReserve();
    } else {
      upload =
          maxBytes <= ExtentFrames.MAX_DATA_BYTES ? extents.beginSmall() : extents.beginPrompt();
    }
  }

  /** By this node's state. It is harmless if that lags, because the mutation itself is fenced. */
  private boolean isLiveHere(long sessionId) {
    try (ReadView view = store.view()) {
      return VolumeQueries.session(view, sessionId) != null;
    }
  }

  @Override
  public WriteExtentResponse finish() {
    if (upload == null || sizeBytes == 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception("an extent has at least one byte");
    }
    Extent extent;
    try {
      extent = upload.finish();
    } catch (TrivetException e) {
      throw space.explain(e);
    }
    return WriteExtentResponse.newBuilder()
        .setExtent(extent)
        .setUploadBeganMillis(upload.beganMillis())
        .build();
  }

  @Override
  public void close() {
    if (upload != null) {
      upload.close();
    }
  }
}

package dev.trivet.extents;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.placement.ExtentCapacity;
import dev.trivet.peer.PeerErrors;
import dev.trivet.peer.frames.FrameService;
import dev.trivet.proto.peer.ExtentDiscardRequest;
import dev.trivet.proto.peer.ExtentDiscardResponse;
import dev.trivet.proto.peer.ExtentFrame;
import dev.trivet.proto.peer.ExtentReadRequest;
import dev.trivet.proto.peer.ExtentStatRequest;
import dev.trivet.proto.peer.ExtentStatResponse;
import dev.trivet.proto.peer.ExtentsGrpc;
import dev.trivet.state.entry.ExtentId;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;

/**
 * Serves this node's extents to the other nodes on the peer port. It does not consult the state: a
 * received extent stays on disk until a log command references it or the sweeper removes it.
 *
 * <p>Limits: writes and reads beyond a fixed number are rejected with {@code TOO_MANY_REQUESTS}.
 */
public final class ExtentService extends ExtentsGrpc.ExtentsImplBase {
  private static final int MAX_WRITES = 128;
  private static final int MAX_READS = 128;
  static final int MAX_STAT_IDS = 10_000;

  private final LocalExtents local;
  private final Semaphore writes = new Semaphore(MAX_WRITES);
  private final Semaphore reads = new Semaphore(MAX_READS);
  private final LongAdder framedBytes = new LongAdder();

  public ExtentService(LocalExtents local) {
    this.local = local;
  }

  /** Returns the handler of a new framed connection. */
  public FrameService.Requests newConnection() {
    return new FramedRequests(local, new IncomingCopy(local, writes), framedBytes);
  }

  /** The bytes of uploads that other nodes have sent in frames. */
  public long framedBytes() {
    return framedBytes.sum();
  }

  @Override
  public void read(ExtentReadRequest request, StreamObserver<ExtentFrame> response) {
    if (!reads.tryAcquire()) {
      response.onError(PeerErrors.toStatus(tooMany("reads", MAX_READS)));
      return;
    }
    ReadCall reading = new ReadCall(local, request, serverCall(response));
    Thread.ofVirtual()
        .name("extent-read")
        .start(() -> {
          try {
            reading.run();
          } finally {
            reads.release();
          }
        });
  }

  @Override
  public void stat(ExtentStatRequest request, StreamObserver<ExtentStatResponse> response) {
    if (request.getIdsCount() > MAX_STAT_IDS) {
      response.onError(
          PeerErrors.toStatus(
              ErrorCode.INVALID_ARGUMENT.exception(
                  "at most " + MAX_STAT_IDS + " ids at once, got " + request.getIdsCount())));
      return;
    }
    ExtentStatResponse.Builder found = ExtentStatResponse.newBuilder();
    try {
      List<ExtentId> ids = request.getIdsList().stream().map(ExtentId::of).toList();
      Set<ExtentId> present = local.presentAmong(ids);
      for (ExtentId id : ids) {
        found.addPresent(present.contains(id));
        if (request.getWithHolds()) {
          found.addHeld(local.isHeld(id));
        }
        if (request.getWithSizes()) {
          found.addSizeBytes(local.size(id));
        }
      }
    } catch (IllegalArgumentException e) {
      response.onError(
          PeerErrors.toStatus(ErrorCode.INVALID_ARGUMENT.exception("no extent id: " + e, e)));
      return;
    }
    if (request.getWithDamaged()) {
      local.damaged().stream()
          .limit(MAX_STAT_IDS)
          .forEach(id -> found.addDamagedIds(id.toByteString()));
    }
    if (request.getWithRoom()) {
      ExtentCapacity room = local.space().room();
      found
          .setDiskTotalBytes(room.totalBytes())
          .setAboveSoftLimitBytes(room.aboveSoftLimit())
          .setAboveHardLimitBytes(room.aboveHardLimit());
    }
    response.onNext(found.build());
    response.onCompleted();
  }

  @Override
  public void discard(
      ExtentDiscardRequest request, StreamObserver<ExtentDiscardResponse> response) {
    try {
      local.delete(ExtentId.of(request.getId()));
    } catch (IllegalArgumentException e) {
      response.onError(
          PeerErrors.toStatus(ErrorCode.INVALID_ARGUMENT.exception("no extent id: " + e, e)));
      return;
    } catch (TrivetException e) {
      response.onError(PeerErrors.toStatus(e));
      return;
    }
    response.onNext(ExtentDiscardResponse.getDefaultInstance());
    response.onCompleted();
  }

  private static TrivetException tooMany(String what, int allowed) {
    // The error's text is etcd's and must not change.
    return ErrorCode.TOO_MANY_REQUESTS.exception(
        ErrorCode.TOO_MANY_REQUESTS.text(),
        new IllegalStateException("extent " + what + " at once: allowed are " + allowed));
  }

  private static <A> ServerCallStreamObserver<A> serverCall(StreamObserver<A> response) {
    // gRPC guarantees this type on the server side.
    return (ServerCallStreamObserver<A>) response;
  }
}

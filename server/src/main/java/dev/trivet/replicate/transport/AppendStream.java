package dev.trivet.replicate.transport;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.PeersGrpc;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/**
 * The leader's stream of AppendEntries requests to one follower over the peer port. Responses
 * arrive on the stream's own thread, and nothing blocks. Thread-safe, except that only one thread
 * at a time may call {@link #send}.
 */
final class AppendStream {
  /** Receives a follower's responses. */
  interface Reader {
    /**
     * Handles one response.
     *
     * @param isAwaited whether a caller on the follower is waiting for the next commit
     */
    void read(AppendEntriesReplyProto reply, boolean isAwaited);
  }

  private static final int MAX_PENDING = 64;

  /** Half of the window, so that heartbeats cannot keep entries out of it. */
  private static final int MAX_PENDING_HEARTBEATS = MAX_PENDING / 2;

  /** Far below Ratis's write queue of 64 MB, which blocks a follower's network thread when full. */
  private static final long MAX_PENDING_BYTES = 16 << 20;

  private final Reader reader;
  private final Runnable onChange;
  private final AtomicInteger pending = new AtomicInteger();
  private final AtomicInteger pendingHeartbeats = new AtomicInteger();

  /** The size of each request with entries in flight, by call id. {@link #hasRoom} bounds it. */
  private final Map<Long, Integer> sizes = new ConcurrentHashMap<>();

  private final AtomicLong pendingBytes = new AtomicLong();

  /** Held to send and to cancel, because a gRPC call is not thread-safe. */
  private final Object callLock = new Object();

  private volatile @Nullable ClientCallStreamObserver<AppendFrame> requests;
  private volatile @Nullable Throwable fault;

  private AppendStream(Reader reader, Runnable onChange) {
    this.reader = reader;
    this.onChange = onChange;
  }

  /**
   * Opens a stream. It is usable once {@link #isReady} returns true.
   *
   * @param reader receives each response
   * @param onChange called when the stream becomes ready again, or ends
   */
  static AppendStream open(Channel channel, Reader reader, Runnable onChange) {
    AppendStream stream = new AppendStream(reader, onChange);
    // Use the root context, so that the stream is not cancelled with the current call.
    Context.ROOT.run(() -> {
      var _ =
          PeersGrpc.newStub(channel)
              .withExecutor(MoreExecutors.directExecutor())
              .append(stream.new Responses());
    });
    return stream;
  }

  /** Whether a request would be sent now instead of being buffered. */
  boolean isReady() {
    ClientCallStreamObserver<AppendFrame> open = requests;
    return open != null && fault == null && open.isReady();
  }

  /** Why the stream ended, or null while it is open. */
  @Nullable Throwable fault() {
    return fault;
  }

  /** The number of requests in flight, including heartbeats. */
  int pending() {
    return pending.get();
  }

  /** Whether the window allows another request with entries. */
  boolean hasRoom() {
    return pending.get() < MAX_PENDING && pendingBytes.get() < MAX_PENDING_BYTES;
  }

  /**
   * Whether another heartbeat may be sent. A window that is full of entries does not prevent one,
   * because a follower that waits for its disk must still hear from its leader.
   */
  boolean hasRoomForHeartbeat() {
    return pendingHeartbeats.get() < MAX_PENDING_HEARTBEATS;
  }

  void send(AppendEntriesRequestProto request) {
    ClientCallStreamObserver<AppendFrame> open = requests;
    if (open == null || fault != null) {
      return;
    }
    pending.incrementAndGet();
    if (request.getEntriesCount() == 0) {
      pendingHeartbeats.incrementAndGet();
    } else {
      pendingBytes.addAndGet(request.getSerializedSize());
      sizes.put(request.getServerRequest().getCallId(), request.getSerializedSize());
    }
    AppendFrame frame =
        AppendFrame.newBuilder()
            .setContent(UnsafeByteOperations.unsafeWrap(request.toByteArray()))
            .build();
    try {
      synchronized (callLock) {
        open.onNext(frame);
      }
    } catch (IllegalStateException e) {
      // The stream ended after the check above.
      end(e);
    }
  }

  /** Cancels the stream. The follower may have accepted the requests already sent. */
  void cancel(String why) {
    ClientCallStreamObserver<AppendFrame> open = requests;
    if (open != null) {
      synchronized (callLock) {
        open.cancel(why, null);
      }
    }
    if (fault == null) {
      fault = new IllegalStateException(why);
    }
  }

  private void end(Throwable cause) {
    fault = cause;
    onChange.run();
  }

  private final class Responses implements ClientResponseObserver<AppendFrame, AppendFrame> {
    @Override
    public void beforeStart(ClientCallStreamObserver<AppendFrame> stream) {
      stream.setOnReadyHandler(onChange);
      requests = stream;
    }

    @Override
    public void onNext(AppendFrame frame) {
      AppendEntriesReplyProto reply;
      try {
        reply = AppendEntriesReplyProto.parseFrom(frame.getContent().asReadOnlyByteBuffer());
      } catch (InvalidProtocolBufferException e) {
        cancel("a malformed response");
        end(e);
        return;
      }
      pending.decrementAndGet();
      Integer size = sizes.remove(reply.getServerReply().getCallId());
      if (size == null) {
        pendingHeartbeats.decrementAndGet();
      } else {
        pendingBytes.addAndGet(-size);
      }
      reader.read(reply, frame.getIsAwaited());
    }

    @Override
    public void onError(Throwable failure) {
      end(failure);
    }

    @Override
    public void onCompleted() {
      end(new IllegalStateException("the follower ended the stream"));
    }
  }
}

package dev.trivet.client;

import dev.trivet.client.internal.rpc.DeduplicationSupport;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.PutResponse;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * A gRPC server on loopback that counts calls and names a leader. Tests can make it reject requests
 * or drop responses.
 */
public final class SmallNode implements AutoCloseable {
  private static final InetSocketAddress ANYWHERE =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  private static final Status LOST = Status.UNAVAILABLE.withDescription("lost");

  private final AtomicInteger calls = new AtomicInteger();
  private final AtomicInteger writes = new AtomicInteger();
  private volatile String leader = "";
  private volatile String refusal = "";
  private volatile boolean losing;
  private volatile boolean promising;
  private volatile String readRefusal = "";
  private volatile String lateRefusal = "";
  private final AtomicInteger lateRefusals = new AtomicInteger();
  private final AtomicInteger answersToLose = new AtomicInteger();
  private final AtomicInteger readsToIgnore = new AtomicInteger();
  private volatile boolean answersLate;
  private final Queue<StreamObserver<RangeResponse>> lateReads = new ConcurrentLinkedQueue<>();
  private final AtomicInteger readsToRefuse = new AtomicInteger(Integer.MAX_VALUE);
  private volatile boolean isSlowOnce;
  private final Queue<StreamObserver<PutResponse>> lateWrites = new ConcurrentLinkedQueue<>();
  private volatile Consumer<PutRequest> listener = _ -> {};
  private final List<byte[]> numbers = new CopyOnWriteArrayList<>();
  private final List<Deadline> deadlines = new CopyOnWriteArrayList<>();
  private final Server server;

  private SmallNode(InetSocketAddress address, List<BindableService> more) throws IOException {
    NettyServerBuilder builder = NettyServerBuilder.forAddress(address);
    more.forEach(builder::addService);
    server =
        builder
            .addService(new Kv())
            .intercept(new NamesLeader())
            .permitKeepAliveTime(5, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .build()
            .start();
  }

  public static SmallNode start() throws IOException {
    return new SmallNode(ANYWHERE, List.of());
  }

  static SmallNode startAt(InetSocketAddress address) throws IOException {
    return new SmallNode(address, List.of());
  }

  /** A node with more services. */
  public static SmallNode with(BindableService... services) throws IOException {
    return new SmallNode(ANYWHERE, List.of(services));
  }

  public String endpoint() {
    return "127.0.0.1:" + port();
  }

  public int port() {
    return server.getPort();
  }

  public int calls() {
    return calls.get();
  }

  /** Of the calls that came with one. */
  List<Deadline> deadlines() {
    return List.copyOf(deadlines);
  }

  public int writes() {
    return writes.get();
  }

  public void says(String nameAndAddress) {
    leader = nameAndAddress;
  }

  public void refuses(ErrorCode code, String nameAndAddress) {
    refusal = code.name();
    leader = nameAndAddress;
  }

  public void losesAnswers() {
    losing = true;
  }

  /** Advertises deduplication, and drops the responses to the next writes. */
  void promisesAndLoses(int answers) {
    promising = true;
    answersToLose.set(answers);
  }

  /** Rejects this many writes after the last dropped response. */
  public void refusesAfterLosing(ErrorCode code, int times) {
    lateRefusal = code.name();
    lateRefusals.set(times);
  }

  public void refusesReads(ErrorCode code) {
    refusesReads(code, Integer.MAX_VALUE);
  }

  /** The next reads only. */
  public void refusesReads(ErrorCode code, int times) {
    readsToRefuse.set(times);
    readRefusal = code.name();
  }

  /** Leaves this many reads without a response. */
  void ignoresReads(int times) {
    readsToIgnore.set(times);
  }

  /** Responds to the first read when the second arrives. The second gets no response. */
  void answersTheFirstReadLate() {
    answersLate = true;
  }

  /**
   * Advertises deduplication. The first write completes only when it is retried, and its response
   * is too large to be cached for the retry.
   */
  void answersTheFirstWriteLate() {
    promising = true;
    isSlowOnce = true;
  }

  /** Sets a listener for completed writes. */
  public void tells(Consumer<PutRequest> who) {
    listener = who;
  }

  /** The numbers of the writes that came, each a RequestId. */
  List<byte[]> numbers() {
    return List.copyOf(numbers);
  }

  @Override
  public void close() {
    server.shutdownNow();
    try {
      server.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static StatusRuntimeException refused(String code) {
    Metadata trailers = new Metadata();
    trailers.put(StatusMapper.ERROR, code);
    return Status.FAILED_PRECONDITION.asRuntimeException(trailers);
  }

  private final class Kv extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
      calls.incrementAndGet();
      if (readsToIgnore.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
        return;
      }
      if (!readRefusal.isEmpty() && readsToRefuse.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
        answer.onError(refused(readRefusal));
        return;
      }
      StreamObserver<RangeResponse> late = answersLate ? lateReads.poll() : answer;
      if (late == null) {
        lateReads.add(answer);
      } else {
        give(late);
      }
    }

    private static void give(StreamObserver<RangeResponse> answer) {
      answer.onNext(RangeResponse.getDefaultInstance());
      answer.onCompleted();
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> answer) {
      if (!refusal.isEmpty()) {
        answer.onError(refused(refusal));
        return;
      }
      if (answersToLose.get() == 0
          && lateRefusals.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
        answer.onError(refused(lateRefusal));
        return;
      }
      writes.incrementAndGet();
      if (isSlowOnce) {
        answerFirst(answer);
        return;
      }
      if (losing || answersToLose.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
        answer.onError(LOST.asRuntimeException());
        return;
      }
      listener.accept(request);
      done(answer);
    }

    private void answerFirst(StreamObserver<PutResponse> answer) {
      StreamObserver<PutResponse> first = lateWrites.poll();
      if (first == null) {
        lateWrites.add(answer);
      } else {
        answer.onError(refused(ErrorCode.ANSWER_FORGOTTEN.name()));
        done(first);
      }
    }

    private static void done(StreamObserver<PutResponse> answer) {
      answer.onNext(PutResponse.getDefaultInstance());
      answer.onCompleted();
    }
  }

  private final class NamesLeader implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      byte[] number =
          headers.get(Metadata.Key.of("trivet-request-bin", Metadata.BINARY_BYTE_MARSHALLER));
      if (number != null && number.length > 0) {
        numbers.add(number);
      }
      Deadline deadline = Context.current().getDeadline();
      if (deadline != null) {
        deadlines.add(deadline);
      }
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
              trailers.put(StatusMapper.LEADER, leader);
              // A lost response does not advertise deduplication.
              if (promising && number != null && status.getCode() != LOST.getCode()) {
                trailers.put(DeduplicationSupport.ONCE, "once");
              }
              super.close(status, trailers);
            }
          },
          headers);
    }
  }
}

package dev.trivet.client.internal.routing;

import com.google.protobuf.Empty;
import dev.trivet.client.internal.threads.BackgroundThreads;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.ObjectsGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Routes calls that any node can serve to the node with the shortest round trip, which is usually
 * the one on the same server. Addresses cannot tell: in an overlay network none is local.
 *
 * <p>Round trips are measured in the background, every 30 seconds and only while such calls are
 * made. Calls go to the leader, which is never behind, unless another node is clearly nearer, and
 * after that node has failed a call. Thread-safe.
 */
public final class NearestNode implements ClientInterceptor {
  /** Set to true on calls that any node can serve. Blob transfers need not set it. */
  public static final CallOptions.Key<Boolean> WANTED =
      CallOptions.Key.createWithDefault("trivet-nearest", false);

  /** The endpoint to use if it is connected. */
  static final CallOptions.Key<String> PREFERRED =
      CallOptions.Key.createWithDefault("trivet-preferred-endpoint", "");

  /** Fail the call if the preferred endpoint is not connected. */
  static final CallOptions.Key<Boolean> REQUIRED =
      CallOptions.Key.createWithDefault("trivet-required-endpoint", false);

  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);
  private static final int SAMPLES = 8;

  private static final Set<String> BLOB_TRANSFERS =
      Set.of(
          BlobsGrpc.SERVICE_NAME + "/PutBlob",
          BlobsGrpc.SERVICE_NAME + "/GetBlob",
          ObjectsGrpc.SERVICE_NAME + "/UploadPart");

  /** Errors that any node would have returned. */
  private static final Set<Status.Code> NOT_THE_NODES_FAULT =
      EnumSet.of(
          Status.Code.OK,
          Status.Code.NOT_FOUND,
          Status.Code.ALREADY_EXISTS,
          Status.Code.INVALID_ARGUMENT,
          Status.Code.FAILED_PRECONDITION,
          Status.Code.OUT_OF_RANGE);

  /** Needs no user, and no other node. */
  private static final MethodDescriptor<Empty, Empty> HEALTH_CHECK =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(Empty.getDefaultInstance()),
              ProtoUtils.marshaller(Empty.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("grpc.health.v1.Health/Check")
          .build();

  private final Channel connection;
  private final List<String> endpoints;
  private final LeaderHint hint;
  private final AtomicLong nextProbeNanos = new AtomicLong(System.nanoTime());
  private final RoundTrips roundTrips = new RoundTrips();

  /** Doubles up to {@link #INTERVAL}, because the first probes of a new JVM are the noisiest. */
  private volatile long intervalNanos = Duration.ofSeconds(1).toNanos();

  /** Empty: the leader. */
  private volatile String nearest = "";

  /**
   * @param connection without interceptors
   * @param endpoints as {@link Endpoint#toString} writes them
   */
  public NearestNode(Channel connection, List<String> endpoints, LeaderHint hint) {
    this.connection = connection;
    this.endpoints = List.copyOf(endpoints);
    this.hint = hint;
  }

  /** The leader's address if it is known, and then the other configured endpoints. */
  public List<String> knownEndpoints() {
    return Stream.concat(Stream.of(hint.address()), endpoints.stream())
        .filter(endpoint -> !endpoint.isEmpty())
        .distinct()
        .toList();
  }

  /** The leader's address; empty if it is not known. */
  public String leader() {
    return hint.address();
  }

  /** The nearest endpoint, or else the leader's; empty if neither is known. */
  public String preferred() {
    maybeProbe();
    String endpoint = nearest;
    return endpoint.isEmpty() ? hint.address() : endpoint;
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    if (!options.getOption(WANTED) && !BLOB_TRANSFERS.contains(method.getFullMethodName())) {
      return next.newCall(method, options);
    }
    maybeProbe();
    String endpoint = nearest;
    if (endpoint.isEmpty()) {
      return next.newCall(method, options);
    }
    return new SimpleForwardingClientCall<>(
        next.newCall(method, options.withOption(PREFERRED, endpoint))) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                if (!NOT_THE_NODES_FAULT.contains(status.getCode())) {
                  fallBackToLeader();
                }
                super.onClose(status, trailers);
              }
            },
            headers);
      }
    };
  }

  private void maybeProbe() {
    long now = System.nanoTime();
    long due = nextProbeNanos.get();
    long interval = intervalNanos;
    if (now - due >= 0
        && endpoints.size() > 1
        && !hint.address().isEmpty()
        && nextProbeNanos.compareAndSet(due, now + interval)) {
      intervalNanos = Math.min(2 * interval, INTERVAL.toNanos());
      BackgroundThreads.named("trivet-nearest").start(() -> probe(now + interval));
    }
  }

  private void probe(long nextDue) {
    String leader = hint.address();
    Map<String, Long> shortest = new LinkedHashMap<>();
    shortest.put(leader, RoundTrips.UNREACHABLE);
    endpoints.forEach(endpoint -> shortest.put(endpoint, RoundTrips.UNREACHABLE));
    Set<String> responding = new LinkedHashSet<>(shortest.keySet());
    // Interleaved, so that a busy moment affects all alike.
    for (int sample = 0; sample < SAMPLES; sample++) {
      for (String endpoint : List.copyOf(responding)) {
        long nanos = roundTripNanos(endpoint);
        shortest.merge(endpoint, nanos, Math::min);
        if (nanos == RoundTrips.UNREACHABLE) {
          responding.remove(endpoint);
          shortest.put(endpoint, RoundTrips.UNREACHABLE);
        }
      }
    }
    choose(roundTrips.add(shortest, leader), nextDue);
  }

  /**
   * Ignores the result of a probe if a call has failed, or another probe began, since its start.
   */
  private synchronized void choose(String endpoint, long nextDue) {
    if (nextProbeNanos.get() == nextDue) {
      nearest = endpoint;
    }
  }

  private synchronized void fallBackToLeader() {
    nextProbeNanos.set(System.nanoTime() + INTERVAL.toNanos());
    nearest = "";
  }

  private long roundTripNanos(String endpoint) {
    CallOptions options =
        CallOptions.DEFAULT
            .withDeadlineAfter(PROBE_TIMEOUT)
            .withOption(PREFERRED, endpoint)
            .withOption(REQUIRED, true);
    long began = System.nanoTime();
    try {
      ClientCalls.blockingUnaryCall(connection, HEALTH_CHECK, options, Empty.getDefaultInstance());
      return System.nanoTime() - began;
    } catch (StatusRuntimeException e) {
      return RoundTrips.UNREACHABLE;
    }
  }
}

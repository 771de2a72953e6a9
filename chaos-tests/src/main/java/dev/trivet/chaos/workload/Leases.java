package dev.trivet.chaos.workload;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.LeaseTimes;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.history.Operation;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.history.lease.LeaseCall;
import dev.trivet.chaos.history.lease.LeaseResult;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LeaseKeepAliveRequest;
import dev.trivet.proto.etcd.LeaseKeepAliveResponse;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import dev.trivet.proto.etcd.PutRequest;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Grants leases, renews them for a while, abandons them, and reads their keys. Guarantee: a key
 * lives as long as its lease's TTL, and not much longer.
 */
public final class Leases extends RecordedWorkload<LeaseCall, LeaseResult> {
  private static final int CLIENTS = 4;
  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(4);
  private static final long CALL_SECONDS = 3;
  private static final int MOST_RENEWALS = 4;
  private static final int LOOKS = 10;
  private static final long LOOK_MILLIS = 1_000;
  private static final long PAUSE_MILLIS = 100;

  /** More than any run grants. */
  private static final long LEASES_PER_MILLI = 1_000;

  /** How long an unresponsive node is retried at the end, given that it served before. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * A lease lives for seconds but a rejected grant is instant, so those add up without a leader.
   */
  private static final Floor FLOOR = new Floor(10, 0.05);

  /** A new leader restores each lease's full TTL, and it may take a while to elect one. */
  private static final Duration ALLOWANCE = Duration.ofSeconds(15);

  private final Duration timeToLive;
  private final Duration allowance;

  /** Differs from the ids of earlier runs, whose leases the cluster may still hold. */
  private final AtomicLong ids = new AtomicLong(System.currentTimeMillis() * LEASES_PER_MILLI);

  private volatile long stopNanos;

  public Leases(List<String> endpoints, long seed) {
    this(endpoints, seed, TIME_TO_LIVE, ALLOWANCE);
  }

  /**
   * @param timeToLive of each lease, whole seconds
   * @param allowance how late it may expire
   */
  Leases(List<String> endpoints, long seed, Duration timeToLive, Duration allowance) {
    super("leases", endpoints, seed, FLOOR);
    this.timeToLive = timeToLive;
    this.allowance = allowance;
  }

  @Override
  public void start() {
    crew.start("leases", endpoints, CLIENTS, seed, PAUSE_MILLIS, this::turn);
  }

  private boolean turn(WorkloadClients.Client client) throws InterruptedException {
    long lease = ids.incrementAndGet();
    String key = "leases/" + lease;
    if (!hasResponse(client, new LeaseCall.Grant(lease))
        || !hasResponse(client, new LeaseCall.Attach(lease, key))) {
      return false;
    }
    int renewals = client.random().nextInt(MOST_RENEWALS);
    for (int i = 0; i < renewals; i++) {
      Thread.sleep(client.random().nextLong(timeToLive.toMillis() / 2));
      var _ = hasResponse(client, new LeaseCall.Renew(lease));
      var _ = hasResponse(client, new LeaseCall.Look(lease, key));
    }
    if (client.random().nextInt(LOOKS) == 0) {
      var _ = hasResponse(client, new LeaseCall.Revoke(lease));
    }
    for (int i = 0; i < LOOKS && stopNanos == 0; i++) {
      Thread.sleep(LOOK_MILLIS);
      LeaseCall look = new LeaseCall.Look(lease, key);
      if (calls.make(client, look, () -> ask(client.connection(), look))
          instanceof Result.Answered<LeaseResult>(LeaseResult.Gone _)) {
        break;
      }
    }
    return true;
  }

  private boolean hasResponse(WorkloadClients.Client client, LeaseCall call)
      throws InterruptedException {
    return calls.make(client, call, () -> ask(client.connection(), call))
        instanceof Result.Answered<LeaseResult>;
  }

  private Result<LeaseResult> ask(TrivetClient client, LeaseCall call) throws InterruptedException {
    try {
      return new Result.Answered<>(response(client, call));
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode() == Status.Code.NOT_FOUND
          ? new Result.Answered<>(new LeaseResult.Ended())
          : new Result.Unknown<>(String.valueOf(e.getStatus()));
    } catch (TrivetException e) {
      return e.code() == ErrorCode.LEASE_NOT_FOUND
          ? new Result.Answered<>(new LeaseResult.Ended())
          : Calls.graded(e.code());
    }
  }

  private LeaseResult response(TrivetClient client, LeaseCall call) throws InterruptedException {
    LeaseGrpc.LeaseBlockingStub leases =
        LeaseGrpc.newBlockingStub(client.channel())
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
    return switch (call) {
      case LeaseCall.Grant(long lease) ->
          alive(
              leases
                  .leaseGrant(
                      LeaseGrantRequest.newBuilder()
                          .setID(lease)
                          .setTTL(timeToLive.toSeconds())
                          .build())
                  .getTTL());
      case LeaseCall.Renew(long lease) -> renew(client, lease);
      case LeaseCall.Attach(long lease, String key) -> {
        var _ =
            client
                .keys()
                .put(
                    PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setLease(lease)
                        .build());
        yield new LeaseResult.Attached();
      }
      case LeaseCall.Look(_, String key) ->
          client.keys().get(ByteString.copyFromUtf8(key)).isPresent()
              ? new LeaseResult.There()
              : new LeaseResult.Gone();
      case LeaseCall.Revoke(long lease) -> {
        var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
        yield new LeaseResult.Ended();
      }
    };
  }

  /** Renews once, without the long-lived stream that a keep-alive would use. */
  private static LeaseResult renew(TrivetClient client, long lease) throws InterruptedException {
    BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream =
        LeaseGrpc.newBlockingV2Stub(client.channel()).leaseKeepAlive();
    try {
      boolean isSent =
          stream.write(
              LeaseKeepAliveRequest.newBuilder().setID(lease).build(),
              CALL_SECONDS,
              TimeUnit.SECONDS);
      LeaseKeepAliveResponse response = isSent ? stream.read(CALL_SECONDS, TimeUnit.SECONDS) : null;
      if (response == null) {
        throw ErrorCode.OUTCOME_UNKNOWN.exception("the stream ended before its answer");
      }
      return response.getTTL() <= 0 ? new LeaseResult.Ended() : alive(response.getTTL());
    } catch (TimeoutException | StatusException e) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception("no answer: " + e.getMessage(), e);
    } finally {
      stream.cancel("asked once", null);
    }
  }

  private static LeaseResult alive(long seconds) {
    return new LeaseResult.Alive(Duration.ofSeconds(seconds));
  }

  @Override
  public void stop() throws InterruptedException {
    stopNanos = System.nanoTime();
    crew.stop();
  }

  /**
   * Reads every key once more when all must be gone. No client runs long enough to find one that
   * stays.
   */
  @Override
  public List<Judgement> judge() throws InterruptedException {
    List<Operation<LeaseCall, LeaseResult>> worked = calls.operations();
    long left = LeaseTimes.allOverNanos(worked, stopNanos, allowance) - System.nanoTime();
    Thread.sleep(Duration.ofNanos(Math.max(0, left)).plusMillis(1));
    try (TrivetClient connection = Clusters.connect(endpoints)) {
      WorkloadClients.Client last =
          new WorkloadClients.Client(CLIENTS, "all", connection, new Random(seed));
      for (Operation<LeaseCall, LeaseResult> operation : worked) {
        if (operation.call() instanceof LeaseCall.Attach(long lease, String key)) {
          lookAgain(last, new LeaseCall.Look(lease, key));
        }
      }
    }
    return List.of(LeaseTimes.check(calls.operations(), stopNanos, allowance));
  }

  private void lookAgain(WorkloadClients.Client client, LeaseCall.Look look)
      throws InterruptedException {
    long end = System.nanoTime() + TIMEOUT.toNanos();
    while (!hasResponse(client, look)) {
      if (System.nanoTime() > end) {
        throw new IllegalStateException("'" + look.key() + "' cannot be read at the end");
      }
      Thread.sleep(PAUSE_MILLIS);
    }
  }
}

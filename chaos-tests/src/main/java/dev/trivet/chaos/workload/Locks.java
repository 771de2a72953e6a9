package dev.trivet.chaos.workload;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.check.Fencing;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.history.lock.LockCall;
import dev.trivet.chaos.history.lock.LockResponse;
import dev.trivet.client.Operations;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.locks.Election;
import dev.trivet.locks.Lock;
import dev.trivet.proto.etcd.Compare;
import dev.trivet.proto.etcd.TxnResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Clients that briefly hold a lock or leadership and write under its guard. Guarantee: later
 * holders have higher tokens, and no guarded write succeeds once another client holds it.
 */
public final class Locks extends RecordedWorkload<LockCall, LockResponse> {
  /** One of them for each of three nodes. */
  private static final int CLIENTS = 6;

  private static final int LOCKS = 2;
  private static final int WRITES = 4;

  /** Some pause between their writes, so a partitioned one may lose the lock in the meantime. */
  private static final int ONE_SLOW_IN = 3;

  /**
   * Some lose the lock unawares, like a client whose lease expired during a pause, and still write.
   */
  private static final int ONE_ROBBED_IN = 5;

  private static final Duration TTL = Duration.ofSeconds(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(6);
  private static final long PAUSE_MILLIS = 30;
  private static final Floor FLOOR = new Floor(20, 0.1);

  private final Kind kind;

  /** The prefix of the names of the locks or elections. */
  private final String names;

  private Locks(String name, Kind kind, List<String> endpoints, long seed) {
    super(name, endpoints, seed, FLOOR);
    this.kind = kind;
    this.names = Clusters.unusedName(name);
  }

  /** What a lock and a leadership have in common: a token, a guard and a release. */
  private record Holding(long token, Compare guard, Runnable release) {}

  /** How one comes to hold it. */
  @FunctionalInterface
  private interface Kind {
    Holding acquire(TrivetClient client, String what) throws InterruptedException, TimeoutException;
  }

  /** The workload with locks. */
  public static Locks locks(List<String> endpoints, long seed) {
    return new Locks(
        "locks",
        (client, what) -> {
          var held = new Lock(client, what, TTL).acquire(TIMEOUT);
          return new Holding(held.token(), held.guard(), held::close);
        },
        endpoints,
        seed);
  }

  /** The workload with elections. */
  public static Locks elections(List<String> endpoints, long seed) {
    return new Locks(
        "elections",
        (client, what) -> {
          var leading =
              new Election(client, what, TTL)
                  .campaign(ByteString.copyFromUtf8("candidate"), TIMEOUT);
          return new Holding(leading.token(), leading.guard(), leading::close);
        },
        endpoints,
        seed);
  }

  @Override
  public void start() {
    crew.start(name(), endpoints, CLIENTS, seed, PAUSE_MILLIS, this::turn);
  }

  private boolean turn(WorkloadClients.Client client) throws InterruptedException {
    String lock = "%s/%d".formatted(names, client.random().nextInt(LOCKS));
    AtomicReference<Holding> got = new AtomicReference<>();
    Result<LockResponse> acquired =
        calls.make(
            client,
            new LockCall.Acquire(lock),
            () -> {
              try {
                Holding holding = kind.acquire(client.connection(), lock);
                got.set(holding);
                return new Result.Answered<>(new LockResponse.Held(holding.token()));
              } catch (TimeoutException _) {
                return new Result.Unknown<>("its turn did not come");
              }
            });
    Holding holding = got.get();
    if (holding == null || !(acquired instanceof Result.Answered<LockResponse>)) {
      return false;
    }
    int writes = 1 + client.random().nextInt(WRITES);
    boolean isRobbed = client.random().nextInt(ONE_ROBBED_IN) == 0;
    boolean isSlow = isRobbed || client.random().nextInt(ONE_SLOW_IN) == 0;
    if (isRobbed) {
      rob(client.connection(), holding);
    }
    for (int i = 0; i < writes; i++) {
      if (isSlow) {
        Thread.sleep(client.random().nextLong(TTL.toMillis()));
      }
      var _ =
          calls.make(
              client,
              new LockCall.GuardedWrite(lock, holding.token()),
              () -> write(client.connection(), lock, holding));
    }
    var _ =
        calls.make(
            client,
            new LockCall.Release(lock, holding.token()),
            () -> {
              holding.release().run();
              return new Result.Answered<>(new LockResponse.Released());
            });
    return true;
  }

  /** Deletes the holder's key, so that the next waiter gets the lock. */
  private static void rob(TrivetClient client, Holding holding) {
    try {
      var _ = client.keys().delete(holding.guard().getKey());
    } catch (TrivetException _) {
      // The lock may then still be held, and its writes may or may not be rejected.
    }
  }

  private static Result<LockResponse> write(TrivetClient client, String lock, Holding holding) {
    TxnResponse done =
        client
            .keys()
            .txn()
            .when(holding.guard())
            .then(
                Operations.put(
                    ByteString.copyFromUtf8("guarded/" + lock),
                    ByteString.copyFromUtf8(Long.toString(holding.token()))))
            .commit();
    return done.getSucceeded()
        ? new Result.Answered<>(new LockResponse.Written(done.getHeader().getRevision()))
        : new Result.Refused<>("the lock is lost");
  }

  @Override
  public List<Judgement> judge() {
    return List.of(Fencing.check(calls.operations()));
  }

  @Override
  public void close() {
    try {
      crew.close();
    } catch (TrivetException _) {
      // Leases that cannot be revoked expire by themselves.
    }
  }
}

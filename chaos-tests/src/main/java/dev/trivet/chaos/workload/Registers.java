package dev.trivet.chaos.workload;

import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.Linearizability;
import dev.trivet.chaos.check.RegisterModel;
import dev.trivet.chaos.check.RevisionOrder;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.history.register.RegisterCall;
import dev.trivet.chaos.history.register.RegisterResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Get, put, compare-and-set and delete of a few keys, or blobs, by many clients. Guarantee: all
 * calls, including reads at any node, are linearizable.
 *
 * <p>A key is retired after a few hundred calls, because checking a long history of one key with
 * unknown outcomes takes too long.
 */
public final class Registers extends RecordedWorkload<RegisterCall, RegisterResponse> {
  private static final int KEYS = 3;
  private static final int CALLS_OF_KEY = 150;
  private static final long READER_PAUSE_MILLIS = 50;

  /**
   * Each node gets a client that only reads, for each of these deadlines. A read can only be stale
   * if it starts after a new leader's write, and the other clients of an old leader are then mostly
   * waiting for a call that they made earlier.
   */
  private static final List<Duration> READER_DEADLINES =
      List.of(Duration.ofMillis(500), Duration.ofMillis(750));

  private final String names = Clusters.unusedName("registers");
  private final AtomicLong turns = new AtomicLong();
  private final AtomicLong values = new AtomicLong();

  /** The last value of each key that any client saw, so that some compares succeed. */
  private final Map<String, String> seen = new ConcurrentHashMap<>();

  private final RegisterStore store;
  private final Crowd crowd;

  /**
   * The clients.
   *
   * @param pauseMillis between two calls of a client
   */
  private record Crowd(int clients, long pauseMillis, List<Duration> readerDeadlines) {}

  /** How keys are read. */
  public enum Reads {
    LINEARIZABLE,
    /**
     * Reads the node's local state. This violates the guarantee, so that a run can demonstrate it.
     */
    SERIALIZABLE
  }

  private Registers(
      String name,
      List<String> endpoints,
      long seed,
      Floor floor,
      Crowd crowd,
      RegisterStore store) {
    super(name, endpoints, seed, floor);
    this.crowd = crowd;
    this.store = store;
  }

  /** Keys with their values. */
  public static Registers ofKeys(List<String> endpoints, long seed, Reads reads) {
    return new Registers(
        "registers",
        endpoints,
        seed,
        new Floor(200, 0.3),
        new Crowd(8, 8, READER_DEADLINES),
        new KeyRegisters(reads));
  }

  /** Blobs with their content; compared by their versions. */
  public static Registers ofBlobs(List<String> endpoints, long seed) {
    return new Registers(
        "blob-registers",
        endpoints,
        seed,
        new Floor(50, 0.3),
        new Crowd(6, 15, List.of()),
        new BlobRegisters());
  }

  /** S3 objects, compared by their ETags. */
  public static Registers ofS3Objects(List<String> endpoints, List<String> s3Endpoints, long seed) {
    return new Registers(
        "s3-registers",
        endpoints,
        seed,
        new Floor(50, 0.3),
        new Crowd(6, 15, List.of()),
        new S3Registers(s3Endpoints));
  }

  @Override
  public void start() throws InterruptedException {
    store.prepare(endpoints);
    crew.start(name(), endpoints, crowd.clients(), seed, crowd.pauseMillis(), this::turn);
    for (Duration deadline : crowd.readerDeadlines()) {
      crew.startOnEach(name(), endpoints, deadline, seed, READER_PAUSE_MILLIS, this::read);
    }
  }

  private boolean turn(WorkloadClients.Client client) throws InterruptedException {
    return make(client, choose(client));
  }

  private boolean read(WorkloadClients.Client client) throws InterruptedException {
    return make(client, new RegisterCall.Get(nextKey(client)));
  }

  private boolean make(WorkloadClients.Client client, RegisterCall call)
      throws InterruptedException {
    Result<RegisterResponse> result =
        calls.make(client, call, () -> new Result.Answered<>(store.ask(client, call)));
    if (result instanceof Result.Answered<RegisterResponse>(RegisterResponse response)) {
      remember(call, response);
      return true;
    }
    return false;
  }

  private String nextKey(WorkloadClients.Client client) {
    long turn = turns.getAndIncrement();
    return "%s/%d/%d".formatted(names, turn / (KEYS * CALLS_OF_KEY), client.random().nextInt(KEYS));
  }

  private RegisterCall choose(WorkloadClients.Client client) {
    String key = nextKey(client);
    String value = client.number() + "-" + values.incrementAndGet();
    int choice = client.random().nextInt(100);
    String expected = seen.get(key);
    if (choice < 45) {
      return new RegisterCall.Get(key);
    }
    if (choice < 75) {
      return new RegisterCall.Put(key, value);
    }
    if (choice < 92) {
      return expected == null
          ? new RegisterCall.Create(key, value)
          : new RegisterCall.CompareAndSet(key, expected, value);
    }
    return new RegisterCall.Delete(key);
  }

  private void remember(RegisterCall call, RegisterResponse response) {
    switch (response) {
      case RegisterResponse.Value(String value, _, _) -> seen.put(call.key(), value);
      case RegisterResponse.Absent _, RegisterResponse.Deleted _ -> seen.remove(call.key());
      case RegisterResponse.Done _, RegisterResponse.Swapped _ -> {
        // What is there now is learnt by the next read.
      }
    }
  }

  @Override
  public List<Judgement> judge() {
    var operations = calls.operations();
    List<Judgement> judged = new ArrayList<>();
    judged.add(Linearizability.check(new RegisterModel(), operations));
    judged.add(
        store.tellsRevisions()
            ? RevisionOrder.check(RevisionOrder.ofRegisters(operations))
            : calls.wholeness());
    return judged;
  }
}

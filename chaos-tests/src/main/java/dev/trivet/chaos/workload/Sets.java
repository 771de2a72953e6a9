package dev.trivet.chaos.workload;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.SetPresence;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.history.set.SetCall;
import dev.trivet.chaos.history.set.SetResponse;
import dev.trivet.client.Query;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.etcd.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A grow-only set with a key for each element, which clients occasionally read in full. Guarantee:
 * an acknowledged element is found by every later read, at any node. An element that the client
 * retried after a lost response was added once.
 */
public final class Sets extends RecordedWorkload<SetCall, SetResponse> {
  private static final int CLIENTS = 4;
  private static final int ONE_READ_IN = 60;
  private static final int PAGE = 500;

  /** How long an unresponsive node is retried. It served before, or has exited permanently. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final long PAUSE_MILLIS = 20;
  private static final long RETRY_MILLIS = 500;
  private static final Floor FLOOR = new Floor(50, 0.3);

  private final ByteString prefix = ByteString.copyFromUtf8(Clusters.unusedName("set") + "/");
  private final Duration timeout;
  private final AtomicLong elements = new AtomicLong();

  public Sets(List<String> endpoints, long seed) {
    this(endpoints, seed, TIMEOUT);
  }

  /**
   * @param timeout the timeout for each node's final read
   */
  Sets(List<String> endpoints, long seed, Duration timeout) {
    super("sets", endpoints, seed, FLOOR);
    this.timeout = timeout;
  }

  @Override
  public void start() {
    crew.start("sets", endpoints, CLIENTS, seed, PAUSE_MILLIS, this::turn);
  }

  private boolean turn(WorkloadClients.Client client) throws InterruptedException {
    SetCall call =
        client.random().nextInt(ONE_READ_IN) == 0
            ? new SetCall.ReadAll()
            : new SetCall.Add("%08d".formatted(elements.incrementAndGet()));
    return make(client, call);
  }

  private boolean make(WorkloadClients.Client client, SetCall call) throws InterruptedException {
    return calls.make(client, call, () -> new Result.Answered<>(ask(client.connection(), call)))
        instanceof Result.Answered<SetResponse>;
  }

  private SetResponse ask(TrivetClient client, SetCall call) {
    return switch (call) {
      case SetCall.Add(String element) -> {
        var _ =
            client.keys().put(prefix.concat(ByteString.copyFromUtf8(element)), ByteString.EMPTY);
        yield new SetResponse.Added();
      }
      case SetCall.ReadAll _ -> {
        List<KeyValue> pairs = client.keys().stream(Query.prefix(prefix), PAGE).toList();
        yield new SetResponse.Elements(
            pairs.stream().map(this::element).toList(),
            pairs.stream().filter(pair -> pair.getVersion() > 1).map(this::element).toList());
      }
    };
  }

  private String element(KeyValue pair) {
    return pair.getKey().substring(prefix.size()).toStringUtf8();
  }

  /**
   * Reads each node once more; it must have everything by now.
   *
   * @throws IllegalStateException if a node does not respond, and the others show nothing wrong
   */
  @Override
  public List<Judgement> judge() throws InterruptedException {
    List<String> silent = new ArrayList<>();
    for (int i = 0; i < endpoints.size(); i++) {
      String endpoint = endpoints.get(i);
      try (TrivetClient client = Clusters.connect(List.of(endpoint))) {
        WorkloadClients.Client last =
            new WorkloadClients.Client(CLIENTS + i, endpoint, client, new Random(seed));
        long end = System.nanoTime() + timeout.toNanos();
        boolean isRead = make(last, new SetCall.ReadAll());
        while (!isRead && System.nanoTime() < end) {
          Thread.sleep(RETRY_MILLIS);
          isRead = make(last, new SetCall.ReadAll());
        }
        if (!isRead) {
          silent.add(endpoint);
        }
      }
    }
    Judgement judgement = SetPresence.check(calls.operations());
    if (judgement.passed() && !silent.isEmpty()) {
      throw new IllegalStateException(silent + " cannot be read at the end");
    }
    return List.of(judgement);
  }
}

package dev.trivet.chaos.workload;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.client.TrivetClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;

/**
 * The clients of a workload, each a thread that makes one call at a time. Every second client knows
 * all nodes. The others know one each, and so call nodes that a client with a choice would avoid.
 */
final class WorkloadClients implements AutoCloseable {
  /** Shorter than a client's usual timeout: many responses prove more than late ones. */
  private static final Duration DEADLINE = Duration.ofSeconds(3);

  private static final long FAILURE_PAUSE_MILLIS = 150;

  private final List<TrivetClient> connections = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicInteger failures = new AtomicInteger();
  private volatile boolean isStopping;

  /**
   * One client.
   *
   * @param number unique in its workload, from 0
   * @param endpoint the one it knows, or "all"
   * @param random its own, from the workload's seed
   */
  record Client(int number, String endpoint, TrivetClient connection, RandomGenerator random) {}

  /** What a client does again and again. */
  @FunctionalInterface
  interface Turn {
    /** Returns whether the call got a response. If not, the client backs off briefly. */
    boolean take(Client client) throws InterruptedException;
  }

  /** Connects a client. */
  static TrivetClient connect(List<String> endpoints) {
    return Clusters.builder(endpoints).deadline(DEADLINE).connect();
  }

  /**
   * @param pauseMillis between two turns of a client
   */
  void start(
      String name, List<String> endpoints, int count, long seed, long pauseMillis, Turn turn) {
    for (int i = 0; i < count; i++) {
      boolean knowsAll = i % 2 == 0;
      String endpoint = knowsAll ? "all" : endpoints.get(i / 2 % endpoints.size());
      TrivetClient connection = connect(knowsAll ? endpoints : List.of(endpoint));
      add(name + "-" + i, endpoint, connection, seed * 1_000 + i, pauseMillis, turn);
    }
  }

  /** Starts one more client for each node, which knows only that node. */
  void startOnEach(
      String name,
      List<String> endpoints,
      Duration deadline,
      long seed,
      long pauseMillis,
      Turn turn) {
    for (String endpoint : endpoints) {
      int number = connections.size();
      TrivetClient connection = Clusters.builder(List.of(endpoint)).deadline(deadline).connect();
      add(name + "-" + number, endpoint, connection, seed * 1_000 + number, pauseMillis, turn);
    }
  }

  private void add(
      String name,
      String endpoint,
      TrivetClient connection,
      long seed,
      long pauseMillis,
      Turn turn) {
    Client client = new Client(connections.size(), endpoint, connection, new Random(seed));
    connections.add(connection);
    threads.add(Thread.ofVirtual().name(name).start(() -> run(client, pauseMillis, turn)));
  }

  private void run(Client client, long pauseMillis, Turn turn) {
    try {
      while (!isStopping) {
        boolean hasResponse = turn.take(client);
        Thread.sleep(hasResponse ? pauseMillis : FAILURE_PAUSE_MILLIS);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      failures.incrementAndGet();
      throw e;
    }
  }

  void stop() throws InterruptedException {
    isStopping = true;
    for (Thread thread : threads) {
      thread.join();
    }
    if (failures.get() > 0) {
      throw new IllegalStateException(failures.get() + " clients failed: see standard error");
    }
  }

  @Override
  public void close() {
    connections.forEach(TrivetClient::close);
  }
}

package dev.trivet.chaos.workload;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.WatchOrder;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.history.watch.Change;
import dev.trivet.chaos.history.watch.WatchStream;
import dev.trivet.chaos.history.watch.Write;
import dev.trivet.chaos.history.watch.Written;
import dev.trivet.client.Operations;
import dev.trivet.client.Query;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.ResponseOp;
import dev.trivet.proto.etcd.TxnResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes one to three keys at once while many clients watch, through all nodes and through each
 * alone. History is compacted meanwhile. Guarantee: each watch sees every change from its start,
 * once and in order, and each revision completely.
 */
public final class Watches extends RecordedWorkload<Write, Written> {
  private static final int CLIENTS = 4;
  private static final int KEYS = 12;
  private static final int MOST_CHANGES = 3;
  private static final int ONE_COMPACTION_IN = 400;

  /** A watch may be at a paused node, which its client notices after a few seconds. */
  private static final Duration KEPT = Duration.ofSeconds(40);

  private static final long PAUSE_MILLIS = 20;

  /** How long the last write may take. */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** How long each watch may take to receive it. */
  private static final Duration CATCH_UP = Duration.ofSeconds(30);

  private static final Floor FLOOR = new Floor(50, 0.3);

  private final String prefix = Clusters.unusedName("watched") + "/";
  private final AtomicLong values = new AtomicLong();
  private final List<Watcher> watchers = new ArrayList<>();
  private final List<WatchStream> streams = new ArrayList<>();
  private Revisions revisions = new Revisions(0, KEPT);

  /** The revision of the final write; 0 if none was acknowledged. */
  private long endRevision;

  public Watches(List<String> endpoints, long seed) {
    super("watches", endpoints, seed, FLOOR);
  }

  @Override
  public void start() throws InterruptedException {
    // Changes by earlier runs are irrelevant here.
    revisions = new Revisions(currentRevision(), KEPT);
    watchers.add(new Watcher("all", endpoints, prefix, revisions));
    for (int i = 0; i < endpoints.size(); i++) {
      watchers.add(new Watcher(endpoints.get(i), List.of(endpoints.get(i)), prefix, revisions));
      // One of a part of the keys, which gets gaps between its revisions.
      watchers.add(new Watcher("part-" + i, endpoints, prefix + i, revisions));
    }
    crew.start("watches", endpoints, CLIENTS, seed, PAUSE_MILLIS, this::turn);
  }

  private long currentRevision() throws InterruptedException {
    Query any = Query.key(ByteString.copyFromUtf8(prefix));
    try (TrivetClient client = Clusters.connect(endpoints)) {
      return Waiting.untilPresent(
          "the store's revision",
          TIMEOUT,
          () -> Optional.of(client.keys().range(any).getHeader().getRevision()));
    }
  }

  private boolean turn(WorkloadClients.Client client) throws InterruptedException {
    if (client.random().nextInt(ONE_COMPACTION_IN) == 0) {
      revisions.compact(client.connection());
    }
    List<Change> changes = new ArrayList<>();
    int first = client.random().nextInt(KEYS);
    int count = 1 + client.random().nextInt(MOST_CHANGES);
    for (int i = 0; i < count; i++) {
      String key = prefix + (first + i) % KEYS;
      changes.add(
          client.random().nextInt(5) == 0
              ? new Change.Delete(key)
              : new Change.Put(key, client.number() + "-" + values.incrementAndGet()));
    }
    Write write = new Write(changes);
    return calls.make(client, write, () -> new Result.Answered<>(ask(client.connection(), write)))
        instanceof Result.Answered<Written>;
  }

  private Written ask(TrivetClient client, Write write) {
    RequestOp[] operations =
        write.changes().stream()
            .map(change ->
                switch (change) {
                  case Change.Put(String key, String value) ->
                      Operations.put(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value));
                  case Change.Delete(String key) -> Operations.delete(ByteString.copyFromUtf8(key));
                })
            .toArray(RequestOp[]::new);
    TxnResponse done = client.keys().txn().then(operations).commit();
    List<Change> made = new ArrayList<>();
    for (int i = 0; i < write.changes().size(); i++) {
      ResponseOp response = done.getResponses(i);
      if (response.hasResponsePut() || response.getResponseDeleteRange().getDeleted() > 0) {
        made.add(write.changes().get(i));
      }
    }
    long revision = done.getHeader().getRevision();
    revisions.acknowledged(revision);
    return new Written(revision, made);
  }

  @Override
  public void stop() throws InterruptedException {
    crew.stop();
    endRevision = writeToAll();
    for (Watcher watcher : watchers) {
      var _ = Waiting.comes(CATCH_UP, () -> watcher.hasReached(endRevision));
      streams.addAll(watcher.streams(endRevision));
      watcher.close();
    }
  }

  /**
   * A final write to all keys shows each watch that it has seen everything earlier, and shows
   * whether it still receives events. Returns its revision; 0 if it was not acknowledged.
   */
  private long writeToAll() throws InterruptedException {
    List<Change> all = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      all.add(new Change.Put(prefix + i, "last"));
    }
    Write write = new Write(all);
    long end = System.nanoTime() + TIMEOUT.toNanos();
    try (TrivetClient client = Clusters.connect(endpoints)) {
      WorkloadClients.Client last =
          new WorkloadClients.Client(CLIENTS, "all", client, new Random(seed));
      while (System.nanoTime() < end) {
        if (calls.make(last, write, () -> new Result.Answered<>(ask(client, write)))
            instanceof Result.Answered<Written>(Written(long revision, _))) {
          return revision;
        }
        Thread.sleep(PAUSE_MILLIS);
      }
    }
    return 0;
  }

  @Override
  public List<Judgement> judge() {
    Judgement judgement = WatchOrder.check(streams, calls.operations());
    if (endRevision == 0 && judgement.passed()) {
      throw new IllegalStateException("no write is acknowledged that watches had to be told of");
    }
    return List.of(judgement);
  }

  @Override
  public void close() {
    watchers.forEach(Watcher::close);
    crew.close();
  }
}

package dev.trivet.replicate.ratis;

import static dev.trivet.replicate.server.Cluster.PATIENCE;
import static dev.trivet.replicate.server.Cluster.command;
import static dev.trivet.replicate.server.Cluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.replicate.server.Cluster;
import dev.trivet.replicate.server.Node;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.AutoCloseableLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ShutdownTest {
  private static final ReplicaTimings SMALL_SEGMENTS =
      new ReplicaTimings(1_000_000, 256, Duration.ofSeconds(1));

  @TempDir Path directory;

  @Test
  void aReplicaClosesWhileSegmentsAreToBeEvicted() throws Exception {
    // Not closed again at the end, which would wait for ever after a deadlock.
    Cluster cluster = Cluster.of(1, directory, SMALL_SEGMENTS);
    Node node = cluster.leader();
    long last = 0;
    for (int i = 0; i < 60; i++) {
      last = get(node.replica.propose(command(i))).index();
    }
    RaftLogBase log = (RaftLogBase) node.division().getRaftLog();
    FutureTask<Void> closing =
        new FutureTask<>(() -> {
          cluster.close();
          return null;
        });
    String evictor = node.division().getMemberId() + "-cacheEviction";
    await().atMost(PATIENCE).until(() -> isIn(evictor, "AwaitForSignal", "await"));

    // The lock is fair: the closing thread gets it next, and the evicting one after that.
    try (AutoCloseableLock _ = log.writeLock()) {
      Thread.ofPlatform().daemon().start(closing);
      await().atMost(PATIENCE).until(() -> isIn("", "SegmentedRaftLog", "close"));
      // Reading loads the evicted segments, which wakes the evicting thread if it still runs.
      for (long index = 1; index <= last; index++) {
        assertThat(log.get(index)).isNotNull();
      }
      await().atMost(PATIENCE).until(() -> !isIn(evictor, "AwaitForSignal", "await"));
    }

    closing.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    assertThat(node.fatal).isEmpty();
  }

  /** Whether a thread whose name starts with the prefix is in the method. */
  private static boolean isIn(String prefix, String className, String method) {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(thread -> thread.getKey().getName().startsWith(prefix))
        .flatMap(thread -> Stream.of(thread.getValue()))
        .anyMatch(frame ->
            frame.getClassName().endsWith("." + className) && frame.getMethodName().equals(method));
  }

  @Test
  void aRaftThreadThatFindsTheLogClosedIsNoErrorButOtherFailuresAre() throws Exception {
    RuntimeException whileRunning = new IllegalStateException("while running");
    RuntimeException ofAnotherKind = new ArithmeticException("of another kind");
    List<Throwable> uncaught = new CopyOnWriteArrayList<>();
    RaftServer.Division division;
    try (Cluster cluster = Cluster.of(1, directory, Cluster.PACE)) {
      division = cluster.leader().division();
      uncaught.addAll(uncaughtIn(division, () -> raise(whileRunning)));
    }

    uncaught.addAll(uncaughtIn(division, () -> division.getRaftLog().getEntries(0, 1)));
    uncaught.addAll(uncaughtIn(division, () -> raise(ofAnotherKind)));

    assertThat(uncaught).containsExactly(whileRunning, ofAnotherKind);
  }

  private static void raise(RuntimeException failure) {
    throw failure;
  }

  /** Runs the work on a thread of the server, and returns what the process's handler got. */
  private static List<Throwable> uncaughtIn(RaftServer.Division division, Runnable work)
      throws InterruptedException {
    List<Throwable> uncaught = new CopyOnWriteArrayList<>();
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    Thread.setDefaultUncaughtExceptionHandler((_, failure) -> uncaught.add(failure));
    try {
      Thread.ofPlatform().group(division.getThreadGroup()).start(work).join();
    } finally {
      Thread.setDefaultUncaughtExceptionHandler(before);
    }
    return uncaught;
  }
}

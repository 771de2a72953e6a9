package dev.trivet.files.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class ThreadsTest {
  @Test
  void aThreadRunsWhileTheProgramsVirtualThreadsOccupyAllCarriers() throws InterruptedException {
    AtomicBoolean isDone = new AtomicBoolean();
    Set<Thread> computing = ConcurrentHashMap.newKeySet();
    int carriers = Runtime.getRuntime().availableProcessors();
    List<Thread> program = new ArrayList<>();
    try {
      for (int i = 0; i < carriers; i++) {
        program.add(
            Thread.startVirtualThread(() -> {
              computing.add(Thread.currentThread());
              while (!isDone.get()) {
                Thread.onSpinWait();
              }
            }));
      }
      await().until(() -> computing.size() == carriers);

      Threads.start("test", () -> isDone.set(true));

      await().untilTrue(isDone);
    } finally {
      isDone.set(true);
      for (Thread thread : program) {
        thread.join();
      }
    }
  }

  @Test
  void aPoolRunsAllTasksOnItsFewThreadsWhichThenEnd() {
    Executor pool = Threads.pool("test", 3);
    CompletableFuture<Void> gate = new CompletableFuture<>();
    Set<Thread> used = ConcurrentHashMap.newKeySet();
    List<CompletableFuture<Void>> tasks = new ArrayList<>();

    for (int i = 0; i < 100; i++) {
      tasks.add(
          CompletableFuture.runAsync(
              () -> {
                used.add(Thread.currentThread());
                gate.join();
              },
              pool));
    }
    await().until(() -> used.size() == 3);
    gate.complete(null);
    tasks.forEach(CompletableFuture::join);

    assertThat(used).hasSize(3).allMatch(Thread::isDaemon);
    await().until(() -> used.stream().noneMatch(Thread::isAlive));
  }
}

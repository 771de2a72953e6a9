package dev.trivet.client.internal.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class MountThreadsTest {
  @Test
  void threadsAreVirtualOnlyWhileTheLimitIsReached() throws InterruptedException {
    MountThreads threads = new MountThreads(1);
    CompletableFuture<Void> started = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    Thread first =
        threads.create(
            "first",
            () -> {
              started.complete(null);
              released.join();
            });
    first.start();
    started.join();
    Thread second = threads.create("second", () -> {});
    released.complete(null);
    first.join();

    assertThat(first.isVirtual()).isFalse();
    assertThat(second.isVirtual()).isTrue();
    assertThat(threads.create("third", () -> {}).isVirtual()).isFalse();
  }
}

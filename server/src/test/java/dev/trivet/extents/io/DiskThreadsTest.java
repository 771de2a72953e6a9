package dev.trivet.extents.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

final class DiskThreadsTest {
  private final DiskThreads threads = new DiskThreads(1);

  @Test
  void onlyAVirtualThreadHandsItsWorkOver() throws Exception {
    FutureTask<Thread> worker = new FutureTask<>(() -> threads.call(Thread::currentThread));

    Thread.startVirtualThread(worker);

    assertThat(worker.get().isVirtual()).isFalse();
    assertThat(threads.call(Thread::currentThread)).isSameAs(Thread.currentThread());
  }

  @Test
  void failuresReachTheCallerUnchanged() {
    IOException checked = new NoSuchFileException("file");
    RuntimeException unchecked = new IllegalStateException();

    DiskThreads.Pending first =
        threads.start(() -> {
          throw checked;
        });
    DiskThreads.Pending second =
        threads.start(() -> {
          throw unchecked;
        });

    assertThatThrownBy(first::await).isSameAs(checked);
    assertThatThrownBy(second::await).isSameAs(unchecked);
  }
}

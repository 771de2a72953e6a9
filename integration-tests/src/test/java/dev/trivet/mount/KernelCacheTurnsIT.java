package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.local.Python;
import dev.trivet.mount.caches.ChangedName;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.proto.log.Sharing;
import dev.trivet.testing.Seeds;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Random calls through three kernel mounts must give what a local directory gives: first two
 * changes that race, and then calls in turn, with open files, locks and mappings. The program is
 * {@code turns.py}.
 */
@Tag("system")
final class KernelCacheTurnsIT extends KernelMounts {
  private static final int SEEDS = 25;

  /** Lets all kernels look their names up before the first change is made. */
  private static final Duration HELD = Duration.ofMillis(300);

  @ParameterizedTest
  @CsvSource({"SHARING_STRICT, 0", "SHARING_DELEGATED, 1"})
  void everyResultEqualsThatOfALocalDirectory(Sharing mode, int part) throws Exception {
    AtomicBoolean isRacing = new AtomicBoolean();
    RequestObserver gate =
        new RequestObserver() {
          @Override
          public void begin(Request request) {
            if (isRacing.get() && !ChangedName.allIn(request).isEmpty()) {
              Uninterruptibles.sleepUninterruptibly(HELD);
            }
          }
        };
    long first = Seeds.first() + (long) part * SEEDS;
    String program =
        "seeds, local, needs_msync = range(%d, %d), '%s', %d\n"
                .formatted(
                    first,
                    first + SEEDS,
                    Files.createDirectory(folder.resolve("local")),
                    hasLinux(6, 16) ? 0 : 1)
            + Python.file("posix/turns.py");
    List<Mounted> mounts =
        mountFilled(mode, program + "for seed in seeds: fill(str(seed), seed)", gate);
    isRacing.set(true);

    Process running = start(mounts.getFirst(), pathsOf(mounts) + program + "compare()");

    assertThat(running.inputReader().lines().takeWhile(line -> !line.equals("raced"))).isEmpty();
    isRacing.set(false);
    proceed(running);
    assertThat(running.inputReader().lines()).containsExactly("agrees");
    assertThat(mounts).anyMatch(each -> each.delayedChanges() > 0);
  }
}

package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.state.entry.ExtentId;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A disk whose clock is fixed at a time when background work must pause. */
final class CommitsFirstTest {
  private final Disk disk = new Disk(InstantSource.fixed(Instant.ofEpochMilli(400_100)));

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largeWritesTakeTurnsOnlyWhileCommitsArrive(boolean hasCommits) throws Exception {
    if (hasCommits) {
      disk.priority.noteCommit();
    }
    Semaphore done = new Semaphore(0);
    List<Thread> writers =
        Stream.generate(() ->
                start(() -> {
                  disk.writeDirect(
                      (_, _) -> done.acquireUninterruptibly(), ByteBuffer.allocate(1), 0);
                  return true;
                }))
            .limit(3)
            .toList();

    await()
        .untilAsserted(() -> {
          assertThat(writers).allMatch(writer -> writer.getState() == Thread.State.WAITING);
          assertThat(done.getQueueLength()).isEqualTo(hasCommits ? 1 : 3);
        });

    done.release(3);
    await().until(() -> writers.stream().noneMatch(Thread::isAlive));
    assertThat(done.availablePermits()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLargeWriteIsDividedOnlyWhileCommitsArrive(boolean hasCommits) throws Exception {
    if (hasCommits) {
      disk.priority.noteCommit();
    }
    int length = 2 * Disk.STEP_BYTES + 4096;
    ByteBuffer source = ByteBuffer.allocate(4096 + length).position(4096);
    new Random(1).nextBytes(source.array());
    ByteBuffer file = ByteBuffer.allocate(8192 + length).position(8192);
    List<Integer> lengths = new ArrayList<>();

    disk.writeDirect(
        (bytes, offset) -> {
          lengths.add(bytes.remaining());
          file.put((int) offset, bytes, bytes.position(), bytes.remaining());
        },
        source,
        8192);

    assertThat(file).isEqualTo(source);
    assertThat(lengths)
        .isEqualTo(hasCommits ? List.of(Disk.STEP_BYTES, Disk.STEP_BYTES, 4096) : List.of(length));
  }

  @Test
  void aScrubWithoutARateLimitRestsWhileCommitsArrive(@TempDir Path directory) throws Exception {
    ExtentId id = new ExtentId(1, 1);
    try (LocalExtents local = LocalExtents.open(directory, DiskSpace.UNKNOWN, disk);
        Scrubber scrubber =
            new Scrubber(local, () -> true, InstantSource.system(), new Random(1))) {
      Bytes.store(local, id, new byte[1]);
      disk.priority.noteCommit();

      Thread scrub =
          start(() ->
              Stream.generate(() -> scrubber.verify(id, Long.MAX_VALUE))
                  .anyMatch(OptionalLong::isEmpty));

      try {
        await().until(() -> scrub.getState() == Thread.State.TIMED_WAITING);
      } finally {
        scrub.interrupt();
        scrub.join();
      }
    }
  }

  private static Thread start(Callable<Boolean> work) {
    return Thread.ofPlatform().daemon().start(new FutureTask<>(work));
  }
}

package dev.trivet.extents.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.io.Chunk;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** An upload to disks that take everything or nothing, and one whose caller is gone. */
final class QuorumWriteTest {
  private final CountDownLatch ended = new CountDownLatch(1);

  @Test
  void anUploadThatItsCallerForgotEndsWhenItsTimeIsOver() throws InterruptedException {
    var _ = startWithoutTime();

    assertThat(ended.await(30, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void anUploadTimeoutIsNotReportedAsARejection() throws InterruptedException {
    QuorumWrite quorumWrite = startWithoutTime();
    assertThat(ended.await(30, TimeUnit.SECONDS)).isTrue();

    assertFails(ErrorCode.UPLOAD_EXPIRED, quorumWrite);
  }

  @Test
  void aWriteIsRetryableWithOneDiskFullAndOneNodeDown() {
    QuorumWrite quorumWrite =
        start(voter(null), voter(ErrorCode.NO_SPACE), voter(ErrorCode.UNREACHABLE));

    assertFails(ErrorCode.NO_QUORUM_FOR_DATA, quorumWrite);
  }

  @Test
  void aWriteFailsForLackOfSpaceIfAMajorityOfDisksIsFull() {
    QuorumWrite quorumWrite =
        start(voter(null), voter(ErrorCode.NO_SPACE), voter(ErrorCode.NO_SPACE));

    assertFails(ErrorCode.NO_SPACE, quorumWrite);
  }

  @Test
  void theCopiesOfLearnersMakeNoMajority() {
    QuorumWrite quorumWrite =
        start(
            voter(null),
            voter(ErrorCode.UNREACHABLE),
            voter(ErrorCode.UNREACHABLE),
            new Fake(false, null),
            new Fake(false, null));

    assertFails(ErrorCode.NO_QUORUM_FOR_DATA, quorumWrite);
  }

  @Test
  void theSlowestDiskIsKeptWhileTheOthersHaveWork() throws Exception {
    List<Gated> disks = Stream.of(0, 4, 4).map(frames -> new Gated(new Semaphore(frames))).toList();
    QuorumWrite quorumWrite = start(disks.toArray(Destination[]::new));
    int frames = 2 * QuorumWrite.MAX_WAITING_BYTES / Chunk.HEAP_BYTES;
    FutureTask<Integer> dropped =
        new FutureTask<>(() -> {
          Collections.nCopies(frames, Chunk.of(0, ByteBuffer.allocate(1), null))
              .forEach(quorumWrite::offer);
          return quorumWrite.finish(ExtentEnd.getDefaultInstance());
        });

    Thread.startVirtualThread(dropped);
    await().during(Duration.ofMillis(1500)).until(() -> !dropped.isDone());
    disks.forEach(disk -> disk.frames().release(frames));

    assertThat(dropped.get()).isZero();
  }

  private static void assertFails(ErrorCode code, QuorumWrite quorumWrite) {
    assertThatThrownBy(() -> quorumWrite.finish(ExtentEnd.getDefaultInstance()))
        .isInstanceOfSatisfying(TrivetException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  private QuorumWrite start(Destination... disks) {
    return QuorumWrite.start(
        List.of(disks),
        null,
        ExtentHeader.getDefaultInstance(),
        () -> TimeUnit.HOURS.toNanos(1),
        new Semaphore(1),
        ended::countDown);
  }

  /** When its lane begins to wait for a frame, there is a moment left. */
  private QuorumWrite startWithoutTime() {
    AtomicInteger looks = new AtomicInteger();
    return QuorumWrite.start(
        List.of(voter(null)),
        null,
        ExtentHeader.getDefaultInstance(),
        () -> looks.getAndIncrement() == 0 ? 1 : -1,
        new Semaphore(0),
        ended::countDown);
  }

  private static Fake voter(@Nullable ErrorCode failure) {
    return new Fake(true, failure);
  }

  /** A disk that takes one frame for each permit. */
  private record Gated(Semaphore frames) implements Destination {
    @Override
    public String name() {
      return "gated";
    }

    @Override
    public boolean isVoter() {
      return true;
    }

    @Override
    public void begin(ExtentHeader header) {}

    @Override
    public void write(Chunk chunk) {
      frames.acquireUninterruptibly();
    }

    @Override
    public void finish(ExtentEnd end) {}

    @Override
    public void abandon() {}

    @Override
    public void cancel() {}
  }

  /**
   * A disk that takes everything.
   *
   * @param failure it takes nothing then
   */
  private record Fake(boolean isVoter, @Nullable ErrorCode failure) implements Destination {
    @Override
    public String name() {
      return "fake";
    }

    @Override
    public void begin(ExtentHeader header) {
      if (failure != null) {
        throw failure.exception();
      }
    }

    @Override
    public void write(Chunk chunk) {}

    @Override
    public void finish(ExtentEnd end) {}

    @Override
    public void abandon() {}

    @Override
    public void cancel() {}
  }
}

package dev.trivet.driver.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Json;
import dev.trivet.driver.docker.failover.LostServers;
import dev.trivet.driver.docker.spares.LocalDocker;
import dev.trivet.driver.docker.spares.Spares;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The table of mounts, over an opener whose time and mood the test chooses. */
final class LiveMountsTest {
  private static final Path ROOT = Path.of("/mounts");
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final Duration SHORT = Duration.ofMillis(30);

  private final List<TestMount> opened = new CopyOnWriteArrayList<>();
  private final Semaphore mayOpen = new Semaphore(0);
  private final Semaphore mayClose = new Semaphore(0);
  private final LiveMounts mounts = new LiveMounts(this::open, ROOT, LONG);

  @Test
  void theLastUserEndsTheMount() {
    mayOpen.release();
    mayClose.release();
    mounts.mount("v", "one", in(LONG));
    mounts.mount("v", "two", in(LONG));

    mounts.unmount("v", "one", in(LONG));
    assertThat(mounts.directoryOf("v")).isEqualTo("/mounts/v");
    mounts.unmount("v", "one", in(LONG));
    assertThat(mounts.directoryOf("v")).isEqualTo("/mounts/v");
    mounts.unmount("v", "two", in(LONG));

    assertThat(opened).singleElement().matches(mount -> mount.isClosed);
    assertThat(mounts.stateOf("v")).isNull();
  }

  /** Docker does this when it copies files out of a running container. */
  @Test
  void aVolumeMountedTwiceByOneIdNeedsTwoUnmounts() {
    mayOpen.release();
    mayClose.release();
    mounts.mount("v", "container", in(LONG));
    mounts.mount("v", "container", in(LONG));

    mounts.unmount("v", "container", in(LONG));
    assertThat(mounts.stateOf("v")).isEqualTo("mounted");
    mounts.unmount("v", "container", in(LONG));

    assertThat(mounts.stateOf("v")).isNull();
  }

  @Test
  void aRestartedDaemonUnmountsOnceHoweverOftenThePreviousOneMounted(@TempDir Path directory) {
    mayOpen.release();
    mayClose.release();
    SoleMounts sole =
        new SoleMounts(
            mounts,
            (_, _) -> {
              throw new AssertionError();
            });
    try (TrivetClient client = TrivetClient.connect(List.of("127.0.0.1:1"));
        VolumeCatalog catalog = VolumeCatalog.start(client.volumes(), directory);
        LostServers lost =
            new LostServers(
                directory.resolve("docker.sock"), client.channel(), LONG, System::nanoTime);
        Spares spares =
            Spares.start(directory, directory.resolve("docker.sock"), catalog, sole, lost)) {
      Path socket = directory.resolve("docker.sock");
      VolumeOptions options = new VolumeOptions(catalog, new LocalDocker(socket), lost);
      VolumeDriver driver =
          new VolumeDriver(catalog, mounts, sole, spares, options, socket, LONG, () -> {});
      mounts.mount("v", "container", in(LONG));
      mounts.mount("v", "container", in(LONG));

      var _ = driver.handle("/Plugin.Activate", Json.object());
      mounts.unmount("v", "container", in(LONG));
    }

    assertThat(mounts.stateOf("v")).isNull();
  }

  @Test
  void aMountOfACrashedDaemonIsReleasedOnceNoContainerHasIt() {
    LiveMounts impatient = new LiveMounts(this::open, ROOT, Duration.ZERO);
    mayClose.release();
    TestMount mount = new TestMount();
    impatient.resume("v", Map.of("stopped", 1), (_, _) -> mount);
    await().until(() -> "mounted".equals(impatient.stateOf("v")));
    impatient.releaseAbandoned();
    assertThat(impatient.stateOf("v")).isEqualTo("mounted");

    mount.isInContainer = false;
    impatient.mount("v", "copying", in(LONG));
    impatient.releaseAbandoned();
    assertThat(impatient.stateOf("v")).isEqualTo("mounted");

    impatient.unmount("v", "copying", in(LONG));
    impatient.releaseAbandoned();
    await().until(() -> mount.isClosed);
  }

  @Test
  void aMountThatAFailedCopyLeftAdmitsNoSecondWriterAndIsReleased() {
    LiveMounts impatient = new LiveMounts(this::open, ROOT, Duration.ofMillis(200));
    mayClose.release();
    TestMount mount = new TestMount();
    mount.isInContainer = false;
    SoleMounts sole = new SoleMounts(impatient, (_, _) -> mount);
    SoleMounts.Rule admit = (_, _) -> Optional.empty();
    sole.mount("v", "stopped", admit, LONG, in(LONG));
    impatient.doubtUsersOf(Set.of("v", "unmounted"));
    sole.mount("v", "new", admit, LONG, in(LONG));

    assertThatThrownBy(
            () -> sole.mount("v", "stopped", (_, _) -> Optional.of("new runs"), SHORT, in(LONG)))
        .hasMessageContaining("only one container");

    impatient.unmount("v", "new", in(LONG));
    await()
        .until(() -> {
          impatient.releaseAbandoned();
          return mount.isClosed;
        });
  }

  @Test
  void aLateMountIsFinishedAndFoundByTheNextCall() {
    assertThatThrownBy(() -> mounts.mount("v", "one", in(SHORT)))
        .isInstanceOf(TrivetException.class)
        .hasMessageContaining("so retry");

    mayOpen.release();
    mounts.mount("v", "two", in(LONG));

    assertThat(opened).hasSize(1);
    assertThat(mounts.usersOf("v")).isEqualTo(1);
  }

  @Test
  void anUnclaimedMountIsClosed() {
    LiveMounts impatient = new LiveMounts(this::open, ROOT, SHORT);
    assertThatThrownBy(() -> impatient.mount("v", "one", in(SHORT)))
        .isInstanceOf(TrivetException.class);

    mayOpen.release();
    mayClose.release();

    await().until(() -> !opened.isEmpty() && opened.getFirst().isClosed);
    await().until(() -> impatient.stateOf("v") == null);
  }

  @Test
  void aClaimedMountOutlivesTheGrace() {
    // Long enough for this thread to claim the first, however busy the machine.
    LiveMounts impatient = new LiveMounts(this::open, ROOT, Duration.ofSeconds(1));
    mayOpen.release();
    impatient.mount("v", "one", in(LONG));
    assertThatThrownBy(() -> impatient.mount("other", "nobody", in(SHORT)))
        .isInstanceOf(TrivetException.class);

    // Both have had the same grace once the second is gone.
    mayOpen.release();
    mayClose.release();
    await().until(() -> impatient.stateOf("other") == null);

    assertThat(impatient.stateOf("v")).isEqualTo("mounted");
  }

  @Test
  void aDeadMountIsReplacedAndItsUsersAreForgotten() {
    mayOpen.release(2);
    mayClose.release(2);
    mounts.mount("v", "old", in(LONG));
    opened.getFirst().isAlive = false;
    assertThat(mounts.stateOf("v")).contains("fenced");

    mounts.mount("v", "new", in(LONG));
    mounts.unmount("v", "old", in(LONG));

    assertThat(opened).extracting(mount -> mount.isClosed).containsExactly(true, false);
    assertThat(mounts.usersOf("v")).isEqualTo(1);
    assertThat(mounts.stateOf("v")).isEqualTo("mounted");
  }

  @Test
  void aMountWaitsForTheUnmountBeforeIt() {
    mayOpen.release(2);
    mounts.mount("v", "one", in(LONG));
    assertThatThrownBy(() -> mounts.unmount("v", "one", in(SHORT)))
        .hasMessageContaining("unmounting volume v");
    assertThatThrownBy(() -> mounts.mount("v", "two", in(SHORT)))
        .hasMessageContaining("unmounting the last mount");

    mayClose.release();
    mounts.mount("v", "three", in(LONG));

    assertThat(opened).extracting(mount -> mount.isClosed).containsExactly(true, false);
  }

  @Test
  void aDriverThatStopsWaitsForAnUnmountThatNeedsRoom() {
    mayOpen.release();
    mounts.mount("v", "one", in(LONG));
    opened.getFirst().isWaitingForRoom = true;

    CompletableFuture<Void> stopped =
        CompletableFuture.runAsync(() -> mounts.closeAll(SHORT), Thread::startVirtualThread);
    await().during(SHORT.multipliedBy(10)).until(() -> !stopped.isDone());
    assertThat(mounts.stateOf("v")).contains("room");
    mayClose.release();
    stopped.join();

    assertThat(opened.getFirst().isClosed).isTrue();
  }

  @Test
  void aMountThatFailedIsTriedAgainByTheNextCall() {
    LiveMounts failing =
        new LiveMounts(
            (volume, _) -> {
              mayOpen.acquireUninterruptibly();
              throw ErrorCode.VOLUME_IN_USE.exception(volume + " is elsewhere");
            },
            ROOT,
            LONG);
    mayOpen.release(2);

    assertThatThrownBy(() -> failing.mount("v", "one", in(LONG))).hasMessage("v is elsewhere");
    assertThatThrownBy(() -> failing.mount("v", "two", in(LONG))).hasMessage("v is elsewhere");

    assertThat(mayOpen.availablePermits()).isZero();
    assertThat(failing.stateOf("v")).isNull();
  }

  @Test
  void aMountThatAnErrorEndedIsTriedAgainByTheNextCall() {
    AtomicBoolean isShortOfMemory = new AtomicBoolean(true);
    LiveMounts recovering =
        new LiveMounts(
            (volume, directory) -> {
              if (isShortOfMemory.getAndSet(false)) {
                throw new OutOfMemoryError("as a test wants it");
              }
              return open(volume, directory);
            },
            ROOT,
            LONG);
    mayOpen.release();

    assertThatThrownBy(() -> recovering.mount("v", "one", in(LONG)))
        .isInstanceOf(TrivetException.class)
        .hasMessageContaining("as a test wants it");
    recovering.mount("v", "two", in(LONG));

    assertThat(recovering.stateOf("v")).isEqualTo("mounted");
  }

  @Test
  void aVolumeWithUsersIsNotReleased() {
    mayOpen.release();
    mounts.mount("v", "one", in(LONG));

    assertThatThrownBy(() -> mounts.release("v", in(LONG))).hasMessageContaining("1 users");
  }

  private static CallDeadline in(Duration limit) {
    return new CallDeadline(limit);
  }

  private OpenMount open(String volume, Path directory) {
    mayOpen.acquireUninterruptibly();
    TestMount mount = new TestMount();
    opened.add(mount);
    return mount;
  }

  private final class TestMount implements OpenMount {
    volatile boolean isAlive = true;
    volatile boolean isClosed;

    @Override
    public boolean isAlive() {
      return isAlive;
    }

    volatile boolean isWaitingForRoom;

    @Override
    public boolean isWaitingForRoom() {
      return isWaitingForRoom;
    }

    volatile boolean isInContainer = true;

    @Override
    public boolean mayBeInContainer() {
      return isInContainer;
    }

    @Override
    public void close() {
      mayClose.acquireUninterruptibly();
      isClosed = true;
    }
  }
}

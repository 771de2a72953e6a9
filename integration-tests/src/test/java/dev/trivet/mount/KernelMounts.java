package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import dev.trivet.files.posix.FileSystemSource;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.local.Python;
import dev.trivet.mount.caches.KernelVersion;
import dev.trivet.mount.kernel.MountOptions;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.mount.shared.SharedMount;
import dev.trivet.proto.log.Sharing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kernel mounts of a node in this process, whose calls a test can fail, and programs on them. */
@Timeout(value = 3, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class KernelMounts {
  private static final Duration LONG_TTL = Duration.ofMinutes(10);

  static InProcessNode node;

  @TempDir Path folder;

  private final List<Mounted> mounts = new ArrayList<>();
  private final List<Process> programs = new ArrayList<>();

  record Mounted(VolumeMount mount, FaultyChannel channel, FileSystemSource files) {
    /** How many changes of other mounts have waited until a name had expired in this one. */
    long delayedChanges() {
      return ((SharedMount) files).files().sharing().delayedChanges();
    }

    /** How many calls of this mount have waited until a name had expired in another one. */
    long leaseWaits() {
      return ((SharedMount) files).files().sharing().leaseWaits();
    }

    Path directory() {
      return mount.mountpoint();
    }

    /** Makes calls of these methods fail as in an outage; without any, ends the outage. */
    void cutOff(String... methods) {
      Set<String> names = Set.of(methods);
      channel.rejection = name -> names.contains(name) ? ErrorCode.NO_LEADER : null;
    }
  }

  @BeforeAll
  static void startNode() throws IOException {
    MountableMachine.require();
    node = new InProcessNode();
  }

  @AfterAll
  static void stopNode() throws IOException {
    if (node != null) {
      node.close();
    }
  }

  @AfterEach
  void endProgramsAndMounts() {
    boolean hasThreadDied = hasThreadDied();
    mounts.forEach(Mounted::cutOff);
    programs.forEach(Process::destroyForcibly);
    mounts.forEach(each -> each.mount().close());
    MountableMachine.detachBelow(folder);
    assertThat(hasThreadDied).as("a thread of a program has died; see its output").isFalse();
  }

  /** Reports each such program only once. */
  boolean hasThreadDied() {
    return programs.removeIf(each -> !each.isAlive() && each.exitValue() == Python.THREAD_DIED);
  }

  Mounted mount(String volume) throws IOException {
    return mount(volume, RequestObserver.NONE);
  }

  Mounted mount(String volume, RequestObserver observer) throws IOException {
    return mount(volume, observer, false, LONG_TTL);
  }

  /** A mount that renews its lease as often as those of users do. */
  Mounted mountWithShortLease(String volume) throws IOException {
    return mount(volume, RequestObserver.NONE, false, VolumeSession.TIME_TO_LIVE);
  }

  private Mounted mount(
      String volume, RequestObserver observer, boolean hasFrames, Duration timeToLive)
      throws IOException {
    Path directory = Files.createDirectory(folder.resolve("mount-" + mounts.size()));
    FaultyChannel channel = new FaultyChannel(node.client().channel());
    VolumeSession session =
        VolumeSession.openOrJoin(
            hasFrames ? channel.withFrames() : channel,
            volume,
            "test",
            timeToLive,
            System::nanoTime);
    LocalMount mount =
        LocalMount.open(directory, session, WriteBudget.ofHeap(), MountOptions.DEFAULT, observer);
    mounts.add(new Mounted(new VolumeMount(mount), channel, mount.files()));
    return mounts.getLast();
  }

  /** A mount that behaves as on a version of Linux. */
  Mounted mountAsOn(String linux, String volume) throws IOException {
    System.setProperty(KernelVersion.PROPERTY, linux);
    try {
      return mount(volume);
    } finally {
      System.clearProperty(KernelVersion.PROPERTY);
    }
  }

  /** Three mounts that behave as on a version of Linux, or as on the running one if it is empty. */
  List<Mounted> mountThrice(String volume, String linux, RequestObserver observer)
      throws IOException {
    try {
      if (!linux.isEmpty()) {
        System.setProperty(KernelVersion.PROPERTY, linux);
      }
      List<Mounted> three = new ArrayList<>();
      while (three.size() < 3) {
        three.add(mount(volume, observer, true, LONG_TTL));
      }
      return three;
    } finally {
      System.clearProperty(KernelVersion.PROPERTY);
    }
  }

  /**
   * Three mounts of a new volume that a program has filled. They have seen no change of its files,
   * so they treat them as old ones. Each has noticed the others.
   */
  List<Mounted> mountFilled(Sharing mode, String fill, RequestObserver observer)
      throws IOException, InterruptedException {
    String volume = node.newSharedVolume(mode);
    Mounted filler = mount(volume);
    var _ = run(filler, fill);
    filler.mount().close();
    List<Mounted> three = mountThrice(volume, "", observer);
    var _ = run(three.getLast(), "os.utime('.')");
    return three;
  }

  /** A line of Python that puts the paths of mounts into the variable {@code mounts}. */
  static String pathsOf(List<Mounted> mounts) {
    return mounts.stream()
        .map(each -> "'" + each.directory() + "'")
        .collect(Collectors.joining(", ", "mounts = [", "]\n"));
  }

  /** Also has the framed connections that a replicated journal needs, which get no faults. */
  Mounted mountWithJournal(String volume) throws IOException {
    return mount(volume, RequestObserver.NONE, true, LONG_TTL);
  }

  /** Starts a Python program in the mount's directory. */
  Process start(Mounted mounted, String script) throws IOException {
    programs.add(
        new ProcessBuilder(
                Python.command(Python.file("python/on_mount.py") + script, mounted.directory()))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start());
    return programs.getLast();
  }

  /** Starts a program and waits until it prints "ready". */
  Process startReady(Mounted mounted, String script) throws IOException {
    Process program = start(mounted, script);
    assertThat(program.inputReader().readLine()).isEqualTo("ready");
    return program;
  }

  /** Runs a program that must succeed, and returns its output. */
  String run(Mounted mounted, String script) throws IOException, InterruptedException {
    Process program = start(mounted, script);
    String output = String.join("\n", program.inputReader().lines().toList());
    assertThat(program.waitFor()).as(script).isZero();
    return output;
  }

  /** Whether the running kernel has at least this version. */
  static boolean hasLinux(int major, int minor) {
    String[] parts = System.getProperty("os.version").split("\\D+", 3);
    int running = Integer.parseInt(parts[0]);
    return running > major || (running == major && Integer.parseInt(parts[1]) >= minor);
  }

  /** Lets a program go on that waits in {@code input()}. */
  static void proceed(Process program) throws IOException {
    program.getOutputStream().write('\n');
    program.getOutputStream().flush();
  }
}

package dev.trivet.chaos.workload.ledger;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.proto.api.CreateVolumeRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Three mounts of one shared volume, of which one is killed or paused now and then, under {@link
 * SharedFileWriters}. Checks that no two holders of a lock count the same value, that each appended
 * line is there once and complete, and that a published file is seen at once on every mount.
 */
public final class SharedFileWorkload implements Workload {
  private static final int MOUNTS = 3;

  /** Each kill or long pause holds up the other mounts for a lease, which is 5 seconds. */
  private static final Duration FAULT_INTERVAL = Duration.ofSeconds(15);

  /** Time for the mounts' acknowledgements to reach the log. */
  private static final Duration SETTLING = Duration.ofSeconds(3);

  private static final Duration MOUNT_LIMIT = Duration.ofMinutes(3);
  private static final int MAX_FINDINGS = 20;

  private final String volume = Clusters.unusedName("chaos");
  private final List<String> endpoints;
  private final List<String> java;
  private final Path workDirectory;
  private final Ledger ledger = new Ledger();
  private final Map<Integer, MountProcess> mounts = new ConcurrentHashMap<>();
  private final List<String> violations = new CopyOnWriteArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private final CountDownLatch stopping = new CountDownLatch(1);
  private @Nullable Process writers;

  /**
   * @param java a JVM up to its main class, for the mounts and the writers
   * @param workDirectory for the mount points and their logs
   */
  public SharedFileWorkload(List<String> endpoints, List<String> java, Path workDirectory)
      throws IOException, InterruptedException {
    String obstacle = MountProcess.obstacle();
    if (!obstacle.isEmpty()) {
      throw new IllegalStateException("cannot mount a volume: " + obstacle);
    }
    this.endpoints = List.copyOf(endpoints);
    this.java = List.copyOf(java);
    this.workDirectory = workDirectory;
    try (TrivetClient client = Clusters.connect(endpoints)) {
      CreateVolumeRequest.Builder request = CreateVolumeRequest.newBuilder().setName(volume);
      var _ = client.volumes().create(request.setShared(true).setIfAbsent(true).build());
    }
    try {
      mount(0);
      SharedFileWriters.prepare(data(0));
      for (int i = 1; i < MOUNTS; i++) {
        mount(i);
      }
      pauseWithoutCompetitor();
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  /** A subdirectory, so that nothing can be written while the mount is away. */
  private Path data(int mount) {
    return mountpoint(mount).resolve("data");
  }

  private Path mountpoint(int mount) {
    return workDirectory.resolve("shared-" + mount);
  }

  /** Retries, because the cluster may be unavailable. */
  private void mount(int number) throws IOException, InterruptedException {
    long end = System.nanoTime() + MOUNT_LIMIT.toNanos();
    Path log = workDirectory.resolve("shared-" + number + ".log");
    while (true) {
      MountProcess started =
          MountProcess.start(
              javaFor(LocalCluster.MAIN), endpoints, volume, mountpoint(number), log);
      mounts.put(number, started);
      try {
        started.awaitMounted();
        return;
      } catch (TrivetException e) {
        started.close();
        if (System.nanoTime() > end) {
          throw e;
        }
      }
    }
  }

  private List<String> javaFor(String mainClass) {
    List<String> command = new ArrayList<>(java);
    command.add(mainClass);
    return command;
  }

  @Override
  public String name() {
    return "shared-files";
  }

  @Override
  public void start() {
    List<String> command = javaFor(SharedFileWriters.class.getName());
    IntStream.range(0, MOUNTS).forEach(mount -> command.add(data(mount).toString()));
    try {
      Process started =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
      writers = started;
      threads.add(
          Thread.ofPlatform().start(() -> started.inputReader().lines().forEach(this::note)));
      threads.add(Thread.ofPlatform().start(this::disturbMounts));
    } catch (IOException e) {
      throw new UncheckedIOException("failed to start the writers", e);
    }
  }

  private void note(String line) {
    String subject = line.substring(line.indexOf(' ') + 1);
    if (line.startsWith("done ")) {
      ledger.acknowledge(subject, "");
    } else if (line.startsWith("open ")) {
      ledger.leaveOpen(subject);
    } else if (violations.size() < MAX_FINDINGS) {
      violations.add(subject);
    }
  }

  private MountProcess process(int number) {
    return Objects.requireNonNull(mounts.get(number));
  }

  /** Runs before the writers and the faults start. */
  private void pauseWithoutCompetitor() throws IOException, InterruptedException {
    Thread.sleep(SETTLING);
    expectLapse();
  }

  private void expectLapse() throws IOException, InterruptedException {
    if (!MountPauses.untilLapsed(process(1).handle(), volume, endpoints)) {
      violations.add("a paused mount was not shown as lapsed");
    }
    expectWorking(1, "a pause without a competitor");
  }

  private void expectWorking(int number, String event) {
    try {
      var _ = Files.createTempDirectory(data(number), "working");
    } catch (IOException e) {
      violations.add("a mount failed after " + event + ": " + e);
    }
  }

  private void disturbMounts() {
    try {
      for (int round = 0;
          !stopping.await(FAULT_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
          round++) {
        int number = round % MOUNTS;
        MountProcess victim = process(number);
        MountPauses.briefly(victim.handle());
        expectWorking(number, "a pause within its lease");
        if (round % 2 == 1) {
          violations.addAll(
              MountPauses.untilFenced(
                  victim.handle(), mountpoint(number), mountpoint((number + 1) % MOUNTS)));
        }
        victim.close();
        mount(number);
      }
    } catch (IOException | TrivetException e) {
      violations.add("a mount could not be paused or replaced: " + e.getMessage());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void stop() throws InterruptedException {
    stopping.countDown();
    if (writers == null) {
      return;
    }
    try {
      writers.getOutputStream().close();
    } catch (IOException e) {
      throw new UncheckedIOException("failed to stop the writers", e);
    }
    for (Thread thread : threads) {
      thread.join();
    }
    if (writers.waitFor() != 0) {
      violations.add("the writers ended with code " + writers.exitValue());
    }
  }

  @Override
  public Ledger ledger() {
    return ledger;
  }

  /** Reads through a new mount, which has no cache. */
  @Override
  public List<String> check() {
    List<String> broken = new ArrayList<>(violations);
    try {
      mount(MOUNTS);
      broken.addAll(
          violations(
              ledger.acknowledged().keySet(),
              Files.readString(data(MOUNTS).resolve(SharedFileWriters.COUNTER), ISO_8859_1),
              Files.readString(data(MOUNTS).resolve(SharedFileWriters.LOG), ISO_8859_1)));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      broken.add("the check of the shared files was interrupted");
    } catch (IOException e) {
      throw new UncheckedIOException("failed to read the shared volume", e);
    }
    return broken;
  }

  /** What the final content of the counter and the log contradicts. */
  static List<String> violations(Set<String> acknowledged, String counter, String log) {
    List<String> broken = new ArrayList<>();
    Set<String> lines = new HashSet<>();
    for (String line : log.lines().toList()) {
      String name = line.split(" ", 2)[0];
      if (!SharedFileWriters.line(name).equals(line + "\n")) {
        broken.add("the appended line " + name + " is torn");
      } else if (!lines.add(name)) {
        broken.add("the line " + name + " was appended twice");
      }
    }
    for (String name : acknowledged) {
      if (name.startsWith(SharedFileWriters.LOG) && !lines.contains(name)) {
        broken.add("the acknowledged line " + name + " is lost");
      } else if (name.startsWith(SharedFileWriters.COUNTER)
          && Long.parseLong(name.substring(name.indexOf('/') + 1)) > Long.parseLong(counter)) {
        broken.add("the counter is at " + counter + ", but " + name + " was acknowledged");
      }
    }
    return broken.stream().limit(MAX_FINDINGS).toList();
  }

  @Override
  public void close() throws IOException {
    stopping.countDown();
    if (writers != null) {
      writers.destroyForcibly();
    }
    for (MountProcess mount : mounts.values()) {
      mount.close();
    }
  }
}

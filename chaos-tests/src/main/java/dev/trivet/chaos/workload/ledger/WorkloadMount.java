package dev.trivet.chaos.workload.ledger;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A volume and the process that has it mounted. One thread at a time may remount it. */
public final class WorkloadMount implements AutoCloseable {
  private static final Duration SESSION_EXPIRY_LIMIT = Duration.ofMinutes(2);

  private final String volume;
  private final List<String> endpoints;
  private final List<String> command;
  private final Path directory;
  private final Path log;
  private volatile MountProcess mount;

  /**
   * @param prefix of the volume's name
   * @param java a JVM up to its main class
   * @throws IllegalStateException if this process cannot mount
   */
  public WorkloadMount(
      String prefix, List<String> endpoints, List<String> java, Path directory, Path log)
      throws IOException, InterruptedException {
    this(endpoints, java, createVolume(prefix, endpoints), directory, log);
  }

  private WorkloadMount(
      List<String> endpoints, List<String> java, String volume, Path directory, Path log)
      throws IOException, InterruptedException {
    this.volume = volume;
    this.endpoints = List.copyOf(endpoints);
    this.command = new ArrayList<>(java);
    this.command.add(LocalCluster.MAIN);
    this.directory = directory;
    this.log = log;
    this.mount = mount();
  }

  /**
   * Mounts a volume that exists.
   *
   * @throws IllegalStateException if this process cannot mount
   */
  public static WorkloadMount of(String volume, List<String> endpoints, Path directory, Path log)
      throws IOException, InterruptedException {
    requireMounting();
    return new WorkloadMount(endpoints, Clusters.java(), volume, directory, log);
  }

  private static String createVolume(String prefix, List<String> endpoints) throws IOException {
    requireMounting();
    String volume = Clusters.unusedName(prefix);
    try (TrivetClient client = Clusters.connect(endpoints)) {
      var _ = client.volumes().create(volume, 0, true);
    }
    return volume;
  }

  private static void requireMounting() throws IOException {
    String obstacle = MountProcess.obstacle();
    if (!obstacle.isEmpty()) {
      throw new IllegalStateException("cannot mount a volume: " + obstacle);
    }
  }

  /** A mount that was killed or fenced keeps the volume until its lease has run out. */
  private MountProcess mount() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + SESSION_EXPIRY_LIMIT.toNanos();
    while (true) {
      MountProcess started = MountProcess.start(command, endpoints, volume, directory, log);
      try {
        started.awaitMounted();
        return started;
      } catch (TrivetException e) {
        started.close();
        if (System.nanoTime() - deadline > 0) {
          throw e;
        }
        Thread.sleep(Duration.ofSeconds(1));
      }
    }
  }

  public String volume() {
    return volume;
  }

  public ProcessHandle process() {
    return mount.handle();
  }

  /** Unmounts cleanly, which releases the volume; returns the exit code. */
  public int unmount() throws InterruptedException {
    return mount.stop();
  }

  /** Unmounts cleanly and mounts again; returns the exit code of the former process. */
  public int remount() throws IOException, InterruptedException {
    int code = mount.stop();
    mount = mount();
    return code;
  }

  /** Kills the mount, which loses all that it has not stored, and mounts again. */
  public void killAndRemount() throws IOException, InterruptedException {
    mount.close();
    mount = mount();
  }

  @Override
  public void close() throws IOException {
    mount.close();
  }
}

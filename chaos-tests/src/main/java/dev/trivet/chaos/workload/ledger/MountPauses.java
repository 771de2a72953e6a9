package dev.trivet.chaos.workload.ledger;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Programs;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.volumes.MountStates;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/** Pauses the process of a mount, for less or more than its lease. */
public final class MountPauses {
  private static final Duration BRIEF = Duration.ofSeconds(1);
  private static final Duration LAPSE_LIMIT = Duration.ofSeconds(20);
  private static final Duration EXPIRY_LIMIT = Duration.ofMinutes(1);
  private static final Duration WRITE_LIMIT = Duration.ofMinutes(3);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private MountPauses() {}

  /** False before an upgrade from 0.2 is finalized: a paused mount then expires. */
  public static boolean hasLeases(List<String> endpoints) {
    try (TrivetClient client = Clusters.connect(endpoints)) {
      return client.cluster().status().getFeatureLevel() >= FeatureLevel.SHORT_LEASES;
    }
  }

  /** The mount must go on afterwards, whatever the others do. */
  public static void briefly(ProcessHandle mount) throws IOException, InterruptedException {
    signal(mount, "STOP");
    try {
      Thread.sleep(BRIEF);
    } finally {
      signal(mount, "CONT");
    }
  }

  /**
   * The mount must go on afterwards, unless it had a competitor.
   *
   * @return false if it was not seen to lapse, which faults of the cluster can prevent
   */
  public static boolean untilLapsed(ProcessHandle mount, String volume, List<String> endpoints)
      throws IOException, InterruptedException {
    return until(MountStates::isAnyLapsed, LAPSE_LIMIT, mount, volume, endpoints);
  }

  /**
   * For a cluster without leases. The mount must be fenced afterwards, and the caller replaces it.
   *
   * @param others the number of other mounts of the volume
   * @return false if its session was not seen to end, which faults of the cluster can prevent
   */
  public static boolean untilExpired(
      ProcessHandle mount, int others, String volume, List<String> endpoints)
      throws IOException, InterruptedException {
    return until(
        record -> record.getHoldersCount() == others, EXPIRY_LIMIT, mount, volume, endpoints);
  }

  private static boolean until(
      Predicate<VolumeRecord> condition,
      Duration limit,
      ProcessHandle mount,
      String volume,
      List<String> endpoints)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    signal(mount, "STOP");
    try (TrivetClient client = Clusters.connect(endpoints)) {
      while (System.nanoTime() - end < 0) {
        Thread.sleep(POLL_INTERVAL);
        if (holds(condition, client, volume)) {
          return true;
        }
      }
      return false;
    } finally {
      signal(mount, "CONT");
    }
  }

  private static boolean holds(
      Predicate<VolumeRecord> condition, TrivetClient client, String volume) {
    try {
      return condition.test(client.volumes().get(volume));
    } catch (TrivetException _) {
      return false;
    }
  }

  /**
   * Pauses a shared mount until a change on another one has returned, and logs that stall. The
   * mount must be fenced then, and the caller replaces it.
   *
   * @return the violations
   */
  public static List<String> untilFenced(ProcessHandle mount, Path mountpoint, Path other)
      throws IOException, InterruptedException {
    String name = "while-paused-" + mount.pid();
    // The mount caches that the name is absent.
    if (!Files.notExists(mountpoint.resolve(name))) {
      return List.of("a mount had failed before its pause");
    }
    FutureTask<Path> change = new FutureTask<>(() -> Files.createDirectory(other.resolve(name)));
    signal(mount, "STOP");
    try {
      long began = System.nanoTime();
      Thread.ofPlatform().daemon().start(change);
      var _ = change.get(WRITE_LIMIT.toSeconds(), TimeUnit.SECONDS);
      System.err.printf(
          "a paused mount stalled a writer for %d ms%n",
          Duration.ofNanos(System.nanoTime() - began).toMillis());
    } catch (ExecutionException | TimeoutException e) {
      return List.of("a change failed while another mount was paused: " + e);
    } finally {
      signal(mount, "CONT");
    }
    if (Files.notExists(mountpoint.resolve(name))) {
      return List.of("a fenced mount served its outdated cache");
    }
    String late = name + "-late";
    boolean isWritten =
        mountpoint.resolve(late).toFile().mkdir() || Files.exists(other.resolve(late));
    return isWritten ? List.of("a fenced mount changed the volume") : List.of();
  }

  private static void signal(ProcessHandle process, String name) throws IOException {
    var _ = Programs.run("sh", "-c", "kill -" + name + " " + process.pid());
  }
}

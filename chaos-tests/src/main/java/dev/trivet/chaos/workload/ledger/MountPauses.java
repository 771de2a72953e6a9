package dev.trivet.chaos.workload.ledger;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Programs;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.volumes.MountStates;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Pauses the process of a mount, for less or more than its lease. */
public final class MountPauses {
  private static final Duration BRIEF = Duration.ofSeconds(1);
  private static final Duration LAPSE_LIMIT = Duration.ofSeconds(20);
  private static final Duration WRITE_LIMIT = Duration.ofMinutes(3);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private MountPauses() {}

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
    long end = System.nanoTime() + LAPSE_LIMIT.toNanos();
    signal(mount, "STOP");
    try (TrivetClient client = Clusters.connect(endpoints)) {
      while (System.nanoTime() - end < 0) {
        Thread.sleep(POLL_INTERVAL);
        if (hasLapsed(client, volume)) {
          return true;
        }
      }
      return false;
    } finally {
      signal(mount, "CONT");
    }
  }

  private static boolean hasLapsed(TrivetClient client, String volume) {
    try {
      return MountStates.isAnyLapsed(client.volumes().get(volume));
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

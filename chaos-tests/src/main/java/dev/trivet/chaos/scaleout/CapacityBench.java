package dev.trivet.chaos.scaleout;

import static dev.trivet.chaos.scaleout.Testbed.report;

import dev.trivet.chaos.scaleout.SmallServers.Copy;
import dev.trivet.chaos.workload.S3Load;
import dev.trivet.chaos.workload.database.Pgbench;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.log.VolumeRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Measures the usable capacity of 3, 4 and 6 equal disks, and, when the fourth is added, the bytes
 * that move and pgbench's throughput. Exits with 7 if data is lost; the figures are only printed.
 */
public final class CapacityBench {
  private static final Duration WARMUP = Duration.ofSeconds(30);
  private static final Duration BASELINE = Duration.ofSeconds(15);

  private final Testbed testbed;
  private final Pgbench database;
  private final S3Load objects;

  private interface Period {
    void await() throws InterruptedException;
  }

  private CapacityBench(Testbed testbed) {
    this.testbed = testbed;
    database = testbed.database();
    objects = testbed.objects();
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    // With the default wait, a small move would be idle for much of the measured time.
    Testbed.run(
        arguments,
        6,
        List.of("-Dtrivet.layout.fenceGraceMillis=2000"),
        testbed -> new CapacityBench(testbed).run());
  }

  private List<String> run() throws IOException, InterruptedException {
    database.start();
    database.stop();
    measureCapacity();
    long fullBytes = objects.bytes();
    objects.trim(fullBytes / 2);
    var _ =
        testbed.await(
            "deleted objects leave the disks",
            status -> status.getSpace().getAvailableBytes() > fullBytes / 3);
    measureMove();
    measureCapacity();
    Set<Copy> original = testbed.servers().copies();
    testbed.add("n5", "n6");
    testbed.awaitRest();
    report("the data has moved");
    testbed.awaitUnlinks(original);
    measureCapacity();
    testbed.printStatus();
    List<String> violations = new ArrayList<>(checkDrainIsRejected());
    violations.addAll(objects.check());
    violations.addAll(testbed.scrub());
    return violations;
  }

  private void measureCapacity() throws IOException, InterruptedException {
    objects.fill(Long.MAX_VALUE);
    ClusterStatusResponse status =
        testbed.await(
            "all members respond",
            each -> each.getMembersList().stream().allMatch(MemberStatus::getIsReachable));
    long thirdBytes =
        status.getMembersList().stream().mapToLong(MemberStatus::getDiskTotalBytes).sum() / 3;
    long unusedBytes =
        status.getMembersList().stream().mapToLong(MemberStatus::getDiskAvailableBytes).sum() / 3;
    long storedBytes =
        objects.bytes()
            + testbed.client().volumes().list().stream()
                .mapToLong(VolumeRecord::getUsedBytes)
                .sum();
    report(
        "%d nodes are full with %d MiB: %.1f%% of a third of the disks (%d MiB); uneven filling cost %d MiB"
            .formatted(
                status.getMembersCount(),
                storedBytes >> 20,
                100.0 * storedBytes / thirdBytes,
                thirdBytes >> 20,
                unusedBytes >> 20));
  }

  private void measureMove() throws IOException, InterruptedException {
    database.start("--client=4");
    report("pgbench warms up");
    Thread.sleep(WARMUP);
    double before = throughput(() -> Thread.sleep(BASELINE));
    Set<Copy> original = testbed.servers().copies();
    Set<Copy> seen = new HashSet<>();
    testbed.add("n4");
    double during =
        throughput(() ->
            testbed.await(
                "the layout is at rest",
                status -> {
                  LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
                  seen.addAll(testbed.servers().copies());
                  return testbed.isAtRest(status);
                }));
    reportMoved(original, seen);
    testbed.awaitUnlinks(original);
    double after = throughput(() -> Thread.sleep(BASELINE));
    database.stop();
    report(
        "pgbench: %.0f tps before the move, %.0f during it, %.0f after it"
            .formatted(before, during, after));
  }

  /** Counts the extents that existed throughout. The fourth node must receive three quarters. */
  private void reportMoved(Set<Copy> original, Set<Copy> seen) {
    Map<String, Long> sizes = new HashMap<>();
    original.forEach(copy -> sizes.put(copy.extent(), copy.bytes()));
    sizes
        .keySet()
        .retainAll(
            testbed.servers().copies().stream().map(Copy::extent).collect(Collectors.toSet()));
    long minimumBytes = sizes.values().stream().mapToLong(Long::longValue).sum() * 3 / 4;
    long movedBytes =
        seen.stream()
            .filter(copy ->
                !original.contains(copy) && Objects.equals(sizes.get(copy.extent()), copy.bytes()))
            .mapToLong(Copy::bytes)
            .sum();
    report(
        "%d MiB moved, and an even share is %d MiB"
            .formatted(movedBytes >> 20, minimumBytes >> 20));
  }

  private double throughput(Period period) throws IOException, InterruptedException {
    long first = database.transactions();
    long start = System.nanoTime();
    period.await();
    return (database.transactions() - first) * 1e9 / (System.nanoTime() - start);
  }

  private List<String> checkDrainIsRejected() {
    try {
      testbed.client().cluster().drain("n6");
      return List.of("a full cluster accepted a drain");
    } catch (TrivetException e) {
      report("a drain is rejected: " + e.getMessage());
      return e.code() == ErrorCode.NO_SPACE
          ? List.of()
          : List.of("a drain failed with " + e.code());
    }
  }
}

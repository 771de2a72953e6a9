package dev.trivet.chaos.workload.stress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.chaos.environment.Programs;
import dev.trivet.chaos.workload.stress.Status.Field;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the stress program on a local file system, with and without planted faults. */
@Tag("system")
@Timeout(180)
final class StressProgramTest {
  private static Path program = Path.of("");
  private static Path faultyCalls = Path.of("");

  @TempDir Path directory;

  @BeforeAll
  static void compile(@TempDir Path build) throws IOException {
    assumeTrue(Programs.missing("gcc").isEmpty(), "gcc is not installed");
    program = StressProgram.compile(build);
    faultyCalls = build.resolve("faulty-calls.so");
    Path source = build.resolve("faulty-calls.c");
    try (InputStream text = StressProgramTest.class.getResourceAsStream("/chaos/faulty-calls.c")) {
      Files.copy(Objects.requireNonNull(text), source);
    }
    var _ =
        Programs.run(
            "gcc",
            "-shared",
            "-fPIC",
            "-Wall",
            "-Wextra",
            "-Werror",
            "-o" + faultyCalls,
            source.toString());
  }

  @Test
  void everyRolePassesOnACorrectFileSystemAcrossACrash() throws Exception {
    for (String role : RoleProcesses.ROLES) {
      try (RoleProcesses team = team(role, "none")) {
        crashAfterSomeWork(team);
        team.requestStop();

        assertThat(superviseUntil(team, () -> false)).isEmpty();
        assertThat(StressWorkload.omissions(List.of(team))).isEmpty();
      }
    }
  }

  @Test
  void wrongResultsOfCallsAreFound() throws Exception {
    assertFinds("pages", "lost-write", "wrote 1 and read back 0|after a process on the same mount");
    assertFinds("data", "lost-write", "differ|bytes|Bus error|SEEK");
    assertFinds("data", "false-hole", "a hole that SEEK_DATA skipped");
    assertFinds("append", "torn-writev", "is torn|no record starts");
    assertFinds("publish", "torn-writev", "was renamed into place, but has");
    assertFinds("trees", "torn-writev", "was renamed into place, but has");
    assertFinds("locks", "no-flock", "lock");
  }

  @Test
  void outdatedNamesAttributesAndListingsAreFound() throws Exception {
    assertFinds("names", "stale-name", "stat does not find");
    assertFinds("names", "stale-time", "stat shows the time of step");
    assertFinds("names", "stale-listing", "a listing (does not find|has an unchanged)");
  }

  @Test
  void durableDataThatACrashDamagedIsFound() throws Exception {
    for (String role : RoleProcesses.ROLES) {
      try (RoleProcesses team = team(role, "none")) {
        crashAfterSomeWork(team);
        overwriteFiles(mount().resolve(role));
        team.requestStop();

        assertThat(superviseUntil(team, () -> false))
            .singleElement()
            .asString()
            .startsWith(role + ": round");
        assertThat(team.status().get(Field.CRASHES_VERIFIED)).isZero();
      }
    }
  }

  @Test
  void durableRecordsThatACrashLostAreFound() throws Exception {
    try (RoleProcesses team = team("append", "none")) {
      crashAfterSomeWork(team);
      for (Path log : files(mount())) {
        Files.write(log, new byte[0]);
      }
      team.requestStop();

      assertThat(superviseUntil(team, () -> false))
          .singleElement()
          .asString()
          .contains("after a crash a writer's last record is 0");
    }
  }

  @Test
  void durableNamesThatACrashLostAreFound() throws Exception {
    try (RoleProcesses team = team("trees", "none")) {
      crashAfterSomeWork(team);
      for (Path file : files(mount())) {
        Files.delete(file);
      }
      team.requestStop();

      assertThat(superviseUntil(team, () -> false))
          .singleElement()
          .asString()
          .contains("after a crash tree-0 is not as it was");
    }
  }

  @Test
  void theWatchdogNamesACallThatNeverReturns() throws Exception {
    Watchdog watchdog = new Watchdog(Duration.ZERO, Duration.ofMillis(100));
    try (RoleProcesses team = team("pages", "stuck-fsync")) {
      var _ =
          superviseUntil(
              team,
              () ->
                  team.status().runningCalls().stream()
                      .anyMatch(call -> call.text().equals("fsync(fd)")));

      assertThat(watchdog.awaitSuspectCalls(List.of(team)))
          .singleElement()
          .asString()
          .startsWith("pages: fsync(fd) has not returned");
    }
  }

  @Test
  void aRunThatCheckedNothingIsReported() throws Exception {
    try (RoleProcesses team = team("data", "none")) {
      assertThat(StressWorkload.omissions(List.of(team)))
          .containsExactly("data: no round was verified", "nothing was verified after a crash");
    }
  }

  private void assertFinds(String role, String fault, String pattern) throws Exception {
    try (RoleProcesses team = team(role, fault)) {
      assertThat(superviseUntil(team, () -> false))
          .singleElement()
          .asString()
          .containsPattern(pattern);
    }
    // The next team of this role starts with round 1 again.
    Files.move(mount(), directory.resolve(role + "-" + fault + "-files"));
  }

  private Path mount() {
    return directory.resolve("mount");
  }

  private RoleProcesses team(String role, String fault) throws IOException {
    List<String> command =
        List.of("env", "LD_PRELOAD=" + faultyCalls, "FAULT=" + fault, program.toString());
    Path mount = Files.createDirectories(mount());
    RoleProcesses.Setup setup =
        new RoleProcesses.Setup(command, 7, VolumeKind.SHARED, List.of(mount, mount));
    return new RoleProcesses(setup, role, directory.resolve(role + "-" + fault));
  }

  /** Ends the team's processes in the middle of a round, as the end of a mount does. */
  private void crashAfterSomeWork(RoleProcesses team) throws Exception {
    assertThat(superviseUntil(team, () -> team.status().get(Field.CHECKS) > 50)).isEmpty();
    team.expectEndOf(mount());
    await().until(() -> !team.isRunning());
  }

  private static List<String> superviseUntil(RoleProcesses team, BooleanSupplier condition)
      throws Exception {
    List<String> violations = new ArrayList<>();
    while (!team.isFinished() && !condition.getAsBoolean()) {
      violations.addAll(team.supervise());
      Thread.sleep(5);
    }
    return violations;
  }

  private static void overwriteFiles(Path root) throws IOException {
    for (Path file : files(root)) {
      Files.writeString(file, "damaged ".repeat(1024));
    }
  }

  private static List<Path> files(Path root) throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      return all.filter(Files::isRegularFile).toList();
    }
  }
}

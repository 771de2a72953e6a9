package dev.trivet.tree;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.local.CommandRun;
import dev.trivet.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Copies a random tree with a random command, target, user and disturbance, and compares the result
 * with that of {@code cp -a}. {@code -Dtrivet.trees} sets the number of seeds.
 */
@Tag("system")
@Timeout(180)
final class DisturbedCopiesIT {
  private static final List<String> LOCAL_CALLS =
      List.of(
          "/^mkdir",
          "/^rename",
          "/chmod",
          "/chown",
          "utimensat",
          "pwrite64",
          "fsync",
          "/^unlink",
          "/^(sym)?link");
  private static final String SENDING_CALLS = "sendto,sendmsg,writev";

  private enum Command {
    RESTORE_TO_DIRECTORY,
    COPY_OUT,
    RESTORE_TO_VOLUME,
    COPY_IN,
    IMPORT
  }

  private enum Target {
    MISSING,
    DIFFERENT,
    EXFAT
  }

  private enum Disturbance {
    NONE,
    TERM,
    KILL,
    PRUNE
  }

  private record Scenario(
      long seed, Command command, Target target, boolean isRoot, Disturbance disturbance) {
    static Scenario of(long seed, Random random) {
      Command command = pick(random, List.of(Command.values()));
      boolean isLocal = command == Command.RESTORE_TO_DIRECTORY || command == Command.COPY_OUT;
      boolean isRestore =
          command == Command.RESTORE_TO_DIRECTORY || command == Command.RESTORE_TO_VOLUME;
      Target target =
          command == Command.IMPORT
              ? Target.MISSING
              : pick(random, List.of(Target.values()).subList(0, isLocal ? 3 : 2));
      Disturbance disturbance =
          pick(random, List.of(Disturbance.values()).subList(0, isRestore ? 4 : 3));
      boolean isRoot =
          !isLocal
              || target == Target.EXFAT
              || disturbance == Disturbance.PRUNE
              || random.nextInt(3) > 0;
      return new Scenario(seed, command, target, isRoot, disturbance);
    }

    boolean isLocal() {
      return command == Command.RESTORE_TO_DIRECTORY || command == Command.COPY_OUT;
    }

    boolean isCopy() {
      return command == Command.COPY_OUT || command == Command.COPY_IN;
    }

    /** The directory that gets the tree "top". */
    String directory() {
      return target == Target.EXFAT ? "usb/out" : "home/out";
    }

    String commandLine() {
      String restore =
          "backup restore --repo ./source.repo --volume source --path top "
              + (target == Target.DIFFERENT ? "--overwrite " : "");
      return switch (command) {
        case RESTORE_TO_DIRECTORY -> restore + "--to ./" + directory();
        case RESTORE_TO_VOLUME -> restore + "--as out";
        case COPY_OUT ->
            "volume files cp -r %s source@saved:/top ./%s/"
                .formatted(target == Target.EXFAT ? "" : "--same-owner", directory());
        case COPY_IN -> "volume files cp -r --same-owner ./source/top out:/";
        case IMPORT -> "volume import out ./source.tar";
      };
    }
  }

  @TempDir private static Path directory;
  private static CopyLab lab;

  @BeforeAll
  static void start() throws IOException {
    lab = new CopyLab(directory);
    lab.mountExfat();
  }

  @AfterAll
  static void stop() throws IOException {
    if (lab != null) {
      lab.close();
    }
  }

  static List<Long> fewSeeds() {
    return Seeds.take(Integer.getInteger("trivet.trees", 4));
  }

  static List<Long> manySeeds() {
    return Seeds.take(1000);
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("manySeeds")
  void thatHoldsForAThousandSeeds(long seed) throws IOException {
    aCopyEndsLikeThatOfCpOrNamesWhatItLacks(seed);
  }

  @ParameterizedTest
  @MethodSource("fewSeeds")
  void aCopyEndsLikeThatOfCpOrNamesWhatItLacks(long seed) throws IOException {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    Scenario scenario = Scenario.of(seed, random);
    prepare(scenario, random);

    CommandRun ran = run(scenario, random);

    if (scenario.target() == Target.EXFAT) {
      assertEachFileIsThereOrListed(scenario, ran);
      return;
    }
    // An import that was killed after its last step is complete, and is not repeated.
    if (scenario.command() != Command.IMPORT
        || scenario.disturbance() == Disturbance.NONE
        || !ran.err().contains("not empty")) {
      assertThat(ran.code()).as("%s: %s", scenario, ran.err()).isZero();
    }
    if (!scenario.isLocal()) {
      assertThat(lab.run("volume ls -o value").out().lines())
          .as("%s", scenario)
          .containsOnly("source", "out");
      lab.extract("out", "home/out");
    }
    assertThat(lab.describe("home/out/top", !scenario.isCopy()))
        .as("%s", scenario)
        .containsExactlyElementsOf(lab.describe("expected/top", !scenario.isCopy()));
    assertThat(lab.shell("find home -name '.trivet*'")).as("%s", scenario).isEmpty();
  }

  private static void prepare(Scenario scenario, Random random) throws IOException {
    lab.removeVolumes();
    RandomTree tree =
        new RandomTree(random, scenario.isRoot(), /* keepsSetId= */ !scenario.isCopy());
    lab.shell(
        "rm -rf source source.* out out.* home expected usb/* usb/.trivet*; mkdir -p source/top home expected; chown 1000 home\n"
            + tree.script("source/top"));
    lab.save("source");
    if (scenario.target() == Target.DIFFERENT) {
      lab.shell(
          "cp -a source out\n"
              + tree.changes("out/top")
              + "cp -a out/top expected; cp -a out home");
      if (!scenario.isLocal()) {
        lab.save("out");
      }
    } else if (scenario.command() == Command.COPY_IN) {
      lab.run("volume create out");
    }
    // Over a directory that exists, cp keeps the ACLs that its source lacks.
    lab.shell(
        "setfacl -RPbk expected; cp -a --remove-destination source/top expected; chown 1000 home/out 2>/dev/null || :; chmod -R a+rX source.repo");
  }

  private static CommandRun run(Scenario scenario, Random random) throws IOException {
    String command = scenario.commandLine();
    String user = scenario.isRoot() ? "" : CopyLab.AS_USER;
    if (scenario.disturbance() == Disturbance.PRUNE) {
      return runDuringPrune(scenario);
    }
    if (scenario.disturbance() != Disturbance.NONE) {
      String signal = scenario.disturbance().name();
      String stopper =
          scenario.isLocal()
              ? CopyLab.signalAt(signal, pick(random, LOCAL_CALLS), 1 + random.nextInt(8))
              : CopyLab.signalAt(signal, SENDING_CALLS, 1 + random.nextInt(16));
      var _ = lab.spawn(stopper + " " + user, command);
    }
    return scenario.isRoot() ? lab.attempt(command) : lab.spawn(user, command);
  }

  /** The prune begins once the restore has, and removes its backup. */
  private static CommandRun runDuringPrune(Scenario scenario) {
    String id =
        CommandRun.of("backup", "ls", "-o", "value", "--repo", directory + "/source.repo")
            .out()
            .strip();
    CompletableFuture<CommandRun> restore =
        CompletableFuture.supplyAsync(
            () -> lab.attempt(scenario.commandLine() + " --repo-bandwidth 400k"));
    Awaitility.await()
        .pollInterval(Duration.ofMillis(5))
        .until(() -> restore.isDone() || hasBegun(scenario));
    lab.run("backup prune --repo ./source.repo " + id);
    return restore.join();
  }

  private static boolean hasBegun(Scenario scenario) {
    return scenario.isLocal()
        ? Files.exists(directory.resolve(scenario.directory() + "/top"))
            && (scenario.target() != Target.DIFFERENT || isLocked())
        : lab.node.client.volumes().list().stream().anyMatch(volume -> volume.getSessionId() != 0);
  }

  private static boolean isLocked() {
    String[] locks =
        directory.resolve("source.repo/locks").toFile().list((_, name) -> !name.endsWith(".tmp"));
    return locks != null && locks.length > 0;
  }

  private static void assertEachFileIsThereOrListed(Scenario scenario, CommandRun ran)
      throws IOException {
    List<String> failed =
        ran.err()
            .lines()
            .filter(line -> line.startsWith("failed /"))
            .map(line -> line.substring("failed /".length(), line.indexOf(": ")) + "/")
            .toList();
    String contents =
        "cd %s; find top -type f -exec md5sum {} + ; find top -type l -printf '%%32y  %%p\\n'";
    Set<String> found =
        lab.shell(contents.formatted("usb/out")).lines().collect(Collectors.toSet());
    List<String> wanted = lab.shell(contents.formatted("source")).lines().toList();

    assertThat(found).as("%s", scenario).isSubsetOf(wanted);
    assertThat(wanted)
        .as("%s: %s", scenario, ran.err())
        .allMatch(line ->
            found.contains(line)
                || failed.stream()
                    .anyMatch((line.substring(line.indexOf("top/")) + "/")::startsWith));
    assertThat(ran.code() == 0).as("%s: %s", scenario, ran.err()).isEqualTo(failed.isEmpty());
    assertThat(lab.shell("find usb -name '.trivet*'")).as("%s", scenario).isEmpty();
  }

  private static <T> T pick(Random random, List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}

package dev.trivet.tree;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import dev.trivet.local.CommandRun;
import dev.trivet.testing.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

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

  /** Most of a seed's time goes into waiting for a disk, or for the lease of a killed command. */
  private static final int MAX_LABS = 10;

  private static final int SEEDS_PER_LAB = 4;

  @TempDir private Path directory;

  private final BlockingQueue<CopyLab> idleLabs = new ArrayBlockingQueue<>(MAX_LABS);
  private final Closer labs = Closer.create();
  private final AtomicInteger interrupted = new AtomicInteger();

  @AfterEach
  void stop() throws IOException {
    labs.close();
  }

  @TestFactory
  Stream<DynamicTest> aCopyEndsLikeThatOfCpOrNamesWhatItLacks() throws IOException {
    return tests(Seeds.take(Integer.getInteger("trivet.trees", 4)));
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> thatHoldsForAThousandSeeds() throws IOException {
    return tests(Seeds.take(1000));
  }

  /** Runs several seeds at a time, each in a lab that it has to itself. */
  private Stream<DynamicTest> tests(List<Long> seeds) throws IOException {
    int count = Math.min(MAX_LABS, Math.ceilDiv(seeds.size(), SEEDS_PER_LAB));
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    for (int i = 0; i < count; i++) {
      CopyLab lab = new CopyLab(Files.createDirectory(directory.resolve("lab" + i)));
      labs.register(lab::close);
      lab.mountExfat();
      idleLabs.add(lab);
    }
    ExecutorService threads = Executors.newFixedThreadPool(count);
    labs.register(threads::shutdownNow);
    List<DynamicTest> tests = new ArrayList<>();
    for (long seed : seeds) {
      Future<?> run = threads.submit(() -> checkInIdleLab(seed));
      tests.add(DynamicTest.dynamicTest("seed " + seed, () -> run.get(3, TimeUnit.MINUTES)));
    }
    // A command may end before it has made the call at which it was to get its signal.
    tests.add(
        DynamicTest.dynamicTest(
            "signals interrupt commands",
            () -> assertThat(interrupted).hasValueGreaterThanOrEqualTo(seeds.size() / 10)));
    return tests.stream();
  }

  private void checkInIdleLab(long seed) {
    CopyLab lab = idleLabs.remove();
    try {
      check(lab, seed);
    } catch (IOException e) {
      throw new UncheckedIOException("seed " + seed, e);
    } finally {
      idleLabs.add(lab);
    }
  }

  private void check(CopyLab lab, long seed) throws IOException {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    Scenario scenario = Scenario.of(seed, random);
    prepare(lab, scenario, random);

    CommandRun ran = run(lab, scenario, random);

    if (scenario.target() == Target.EXFAT) {
      assertEachFileIsThereOrListed(lab, scenario, ran);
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

  private static void prepare(CopyLab lab, Scenario scenario, Random random) throws IOException {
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

  private CommandRun run(CopyLab lab, Scenario scenario, Random random) throws IOException {
    String command = scenario.commandLine();
    String user = scenario.isRoot() ? "" : CopyLab.AS_USER;
    if (scenario.disturbance() == Disturbance.PRUNE) {
      return runDuringPrune(lab, scenario);
    }
    if (scenario.disturbance() != Disturbance.NONE) {
      String signal = scenario.disturbance().name();
      String stopper =
          scenario.isLocal()
              ? CopyLab.signalAt(signal, pick(random, LOCAL_CALLS), 1 + random.nextInt(8))
              : CopyLab.signalAt(signal, SENDING_CALLS, 1 + random.nextInt(16));
      if (lab.spawn(stopper + " " + user, command).code() > 128) {
        interrupted.incrementAndGet();
      }
    }
    return scenario.isRoot() ? lab.attempt(command) : lab.spawn(user, command);
  }

  /** The prune begins once the restore has, and removes its backup. */
  private static CommandRun runDuringPrune(CopyLab lab, Scenario scenario) {
    String id =
        CommandRun.of("backup", "ls", "-o", "value", "--repo", lab.directory + "/source.repo")
            .out()
            .strip();
    CompletableFuture<CommandRun> restore =
        CompletableFuture.supplyAsync(
            () -> lab.attempt(scenario.commandLine() + " --repo-bandwidth 400k"),
            task -> Thread.ofPlatform().start(task));
    Awaitility.await()
        .pollInterval(Duration.ofMillis(5))
        .until(() -> restore.isDone() || hasBegun(lab, scenario));
    lab.run("backup prune --repo ./source.repo " + id);
    return restore.join();
  }

  private static boolean hasBegun(CopyLab lab, Scenario scenario) {
    return scenario.isLocal()
        ? Files.exists(lab.directory.resolve(scenario.directory() + "/top"))
            && (scenario.target() != Target.DIFFERENT || isLocked(lab))
        : lab.node.client.volumes().list().stream().anyMatch(volume -> volume.getSessionId() != 0);
  }

  private static boolean isLocked(CopyLab lab) {
    String[] locks =
        lab.directory
            .resolve("source.repo/locks")
            .toFile()
            .list((_, name) -> !name.endsWith(".tmp"));
    return locks != null && locks.length > 0;
  }

  private static void assertEachFileIsThereOrListed(CopyLab lab, Scenario scenario, CommandRun ran)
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

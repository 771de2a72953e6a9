package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code .ci/areas} in a repository with three areas of 100 seconds, and in this one. */
@Tag("system")
final class CiAreasIT {
  private static final Path REAL = Path.of("../.ci/areas").toAbsolutePath();
  private static final String COMMIT =
      "git add . && git -c user.name=test -c user.email=test@example.com commit -qm test\n";
  private static final String CHANGE_B = "echo changed >>m/src/main/java/dev/trivet/b/Code.java\n";

  @TempDir private Path directory;

  @BeforeEach
  void createRepository() throws Exception {
    var _ = ForeignProgram.GIT.require();
    Path scripts = Files.createDirectories(directory.resolve("checkout/.ci"));
    Files.copy(REAL, scripts.resolve("areas"), StandardCopyOption.COPY_ATTRIBUTES);
    var _ =
        run(
            """
            for area in a b c; do
              mkdir -p m/src/{main,test}/java/dev/trivet/$area
              echo $area >m/src/main/java/dev/trivet/$area/Code.java
              echo '@Tag("system")' >m/src/test/java/dev/trivet/$area/SlowIT.java
              echo $area >m/src/test/java/dev/trivet/$area/QuickTest.java
              printf 'area %s 100\\n  tests %s/*\\n  code %s\\n' $area $area $area >>.ci/areas.txt
            done
            git init -q
            export GIT_COMMITTER_DATE=2020-01-01T00:00:00Z
            """
                + COMMIT
                + "unset GIT_COMMITTER_DATE; touch other\n"
                + COMMIT);
  }

  @Test
  void aChangedAreaAndOneOtherRunEvenWithoutTime() throws Exception {
    List<String> plan = run(CHANGE_B + COMMIT + "touch later\n" + COMMIT + ".ci/areas plan -500");

    assertThat(plan)
        .satisfiesExactly(
            line -> assertThat(line).startsWith("run b changed"),
            line -> assertThat(line).matches("run [ac] in rotation"),
            line -> assertThat(line).matches("skip [ac] unchanged since .*"));
  }

  @Test
  void theRotationFillsTheTime() throws Exception {
    assertThat(run(".ci/areas plan 299")).filteredOn(line -> line.startsWith("run")).hasSize(2);
    assertThat(run(".ci/areas plan 300")).filteredOn(line -> line.startsWith("run")).hasSize(3);
  }

  @Test
  void theRotationReachesEveryArea() throws Exception {
    List<String> selected =
        run(
            """
            for round in 1 2 3; do
              area=$(.ci/areas plan 0 | awk '$1 == "run" { print $2 }')
              echo $area
              .ci/areas passed $area
            done
            """);

    assertThat(selected).containsExactlyInAnyOrder("a", "b", "c");
  }

  @Test
  void aChangeCountsUntilItsCommitHasPassed() throws Exception {
    String passAndPlan = ".ci/areas passed b; .ci/areas plan 0";

    assertThat(run(CHANGE_B + passAndPlan)).anyMatch(line -> line.startsWith("run b changed"));
    assertThat(directory.resolve("records/b")).doesNotExist();
    assertThat(run(COMMIT + passAndPlan)).anyMatch(line -> line.startsWith("skip b"));
  }

  @Test
  void everyAreaRunsIfTheBaseIsUnknown() throws Exception {
    assertThat(run("CI_BASE=0000000000000000000000000000000000000000 .ci/areas plan 0"))
        .hasSize(3)
        .allMatch(line -> line.startsWith("run"));
  }

  @Test
  void anAreaListsOnlyItsSystemTests() throws Exception {
    assertThat(run(".ci/areas tests a c"))
        .containsExactly("dev/trivet/a/SlowIT.java", "dev/trivet/c/SlowIT.java");
  }

  @Test
  void aPackageThatHasMovedIsAnError() throws Exception {
    assertThat(run("git mv m/src/main/java/dev/trivet/{b,d}; ! .ci/areas plan 0"))
        .singleElement()
        .asString()
        .contains("no file of the area b matches");
  }

  @Test
  void theTestsThatGuardDataRunForEveryChange() throws Exception {
    List<String> inAreas = run("'%s' tests".formatted(REAL));

    assertThat(inAreas).contains("dev/trivet/console/ConsoleIT.java");
    for (String guard :
        List.of(
            "DatabaseCrashIT",
            "MountStressIT",
            "JournalModelTest",
            "DelegationModelIT",
            "RestoreModelTest",
            "MountSchedulesTest",
            "ReleasedDataIT")) {
      assertThat(inAreas).noneMatch(file -> file.endsWith("/" + guard + ".java"));
      assertThat(
              run("git -C '%s' grep -h ^@Tag -- ':/*/%s.java'".formatted(REAL.getParent(), guard)))
          .as(guard)
          .doesNotContain("@Tag(\"long\")");
    }
  }

  private List<String> run(String script) throws Exception {
    ProcessBuilder shell = new ProcessBuilder("bash", "-ec", script);
    shell.environment().keySet().removeAll(List.of("CI_BASE", "CI_AREAS"));
    shell.environment().put("CI_RECORDS", directory.resolve("records").toString());
    Process process =
        shell.directory(directory.resolve("checkout").toFile()).redirectErrorStream(true).start();
    String output = process.inputReader().readAllAsString();
    assertThat(process.waitFor()).as(output).isZero();
    return output.lines().toList();
  }
}

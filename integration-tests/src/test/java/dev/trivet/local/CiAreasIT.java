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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code .ci/areas} in a repository with three areas of 100 seconds, and with this repository's
 * table. The launcher there runs the script in the variable TESTS.
 */
@Tag("system")
final class CiAreasIT {
  private static final Path REAL = Path.of("../.ci/areas").toAbsolutePath();

  private static final String FUNCTIONS =
      """
      export CI_BASE=HEAD TESTS='echo Tests run: 1, Failures: 0, Errors: 0, Skipped: 0'
      commit() { git add . && git -c user.name=test -c user.email=test@example.com commit -qm test; }
      change() { mkdir -p "$(dirname "$1")" && echo changed >>"$1"; }
      due() { .ci/areas due | cut -d ' ' -f 1 | sort; }
      pass() { .ci/areas run 1000 >/dev/null; }
      export -f commit change
      """;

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
              change m/src/main/java/dev/trivet/$area/Code.java
              change m/src/test/java/dev/trivet/$area/QuickTest.java
              echo '@Tag("system")' >m/src/test/java/dev/trivet/$area/SlowIT.java
              printf 'area %s 100\\n  tests %s/*\\n  own %s\\n' $area $area $area >>.ci/areas.txt
            done
            printf 'code %s\\n' 'a a' 'b b c' /*IT.java /*.md '/used.md c' >>.ci/areas.txt
            printf '#!/bin/bash\\necho "$@"; eval "$TESTS"\\n' >trivet
            chmod +x trivet
            git init -q
            commit
            """);
  }

  @ParameterizedTest
  @CsvSource({
    "m/src/main/java/dev/trivet/a/Code.java, a",
    "m/src/main/java/dev/trivet/b/New.java, b c",
    "m/src/main/java/dev/trivet/c/Code.java, a b c",
    "m/src/test/java/dev/trivet/b/SlowIT.java, b",
    "m/src/test/java/dev/trivet/b/Helper.java, a b c",
    "m/src/test/java/dev/trivet/d/OtherIT.java, ''",
    "pom.xml, a b c",
    "manual/page.md, ''",
    "used.md, c"
  })
  void aChangeSelectsTheAreasThatCanDependOnIt(String file, String areas) throws Exception {
    assertThat(
            run(
                "pass; change %s; (.ci/areas changed; due) | sort | xargs; commit; due | xargs"
                    .formatted(file)))
        .containsExactly(areas, areas);
  }

  @ParameterizedTest
  @CsvSource({
    "m/src/main/java/dev/trivet/a/Code.java, a, b c",
    "m/src/test/java/dev/trivet/b/SlowIT.java, b, a c",
    "pom.xml, '', a b c"
  })
  void anAreaWhoseOwnFilesHaveChangedIsNotOptional(String file, String changed, String optional)
      throws Exception {
    List<String> lines =
        run(
            """
            report() { .ci/areas changed | xargs; .ci/areas optional | cut -d / -f 3 | xargs; due | xargs; }
            change %s; commit
            CI_BASE= report
            change manual/page.md; commit
            CI_BASE=HEAD~2 report
            """
                .formatted(file));

    assertThat(lines).containsExactly(changed, optional, optional, changed, optional, optional);
  }

  @Test
  void anUnknownBaseIsAnError() throws Exception {
    assertThat(run("! CI_BASE=unknown .ci/areas optional"))
        .endsWith("areas: cannot compare with unknown");
  }

  @Test
  void aMovedFileSelectsTheAreasOfBothPlaces() throws Exception {
    assertThat(run("pass; git mv m/src/main/java/dev/trivet/{b/Code,a/Moved}.java; commit; due"))
        .containsExactly("a", "b", "c");
  }

  @Test
  void anAreaIsDueUntilItHasPassedOnAKnownCommit() throws Exception {
    assertThat(run("due")).containsExactly("a", "b", "c");
    assertThat(run("pass; .ci/areas run 1000")).containsExactly("areas: none is due");
    assertThat(run("printf %040d 1 >../records/b; due")).containsExactly("b");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "echo Tests run: 1; exit 1",
        "echo Tests run: 2, Failures: 0, Errors: 0, Skipped: 1",
        "echo Tests run: 1; echo trivet: left out tests",
        "echo Tests run: 0"
      })
  void aRunThatFailsOrSkipsOrTestsNothingWritesNoRecord(String tests) throws Exception {
    assertThat(run("TESTS='%s' .ci/areas run 1000 &>/dev/null || due".formatted(tests)))
        .containsExactly("a", "b", "c");
  }

  @Test
  void aRunWithUncommittedChangesWritesNoRecord() throws Exception {
    assertThat(run("change pom.xml; pass; rm pom.xml; due")).containsExactly("a", "b", "c");
  }

  @Test
  void aCommitThatIsMadeDuringTheRunStaysDue() throws Exception {
    assertThat(run("TESTS+='; change pom.xml; commit'; pass; due")).containsExactly("a", "b", "c");
  }

  @Test
  void theAreasThatHaveWaitedLongestRunWithOneStartOfMaven() throws Exception {
    List<String> tests =
        run(
            """
            pass
            touch -d 2001-01-01 ../records/c
            touch -d 2002-01-01 ../records/a
            touch -d 2003-01-01 ../records/b
            change pom.xml; commit
            .ci/areas run 250 | sed -n 's/.*-Dit.test=none,//p'
            """);

    assertThat(tests).containsExactly("dev/trivet/a/SlowIT.java,dev/trivet/c/SlowIT.java");
  }

  @Test
  void anAreaThatDoesNotFitIsNamedAndStaysDue() throws Exception {
    assertThat(run("sed -i 's/b 100/b 2000/' .ci/areas.txt; commit; .ci/areas run 1000"))
        .anyMatch(line -> line.startsWith("areas: b stays due"));
    assertThat(run("due")).containsExactly("b");
    assertThat(run(".ci/areas run -500")).singleElement().asString().contains("b stays due");
  }

  @Test
  void testsAreStoppedWhenTheTimeRunsOutWithoutHidingTheirFailures() throws Exception {
    var _ = run("sed -i 's/b 100/b 1/' .ci/areas.txt; commit");

    assertThat(run("TESTS+='; sleep 300' .ci/areas run 6"))
        .anyMatch(line -> line.matches("areas: the time ran out .* stay due: b"));
    assertThat(run("! TESTS='echo \"<<< FAILURE!\"; sleep 300' .ci/areas run 6"))
        .contains("areas: b: tests failed or were skipped");
    assertThat(run("due")).containsExactly("a", "b", "c");
  }

  @Test
  void aRuleWithAnUnknownAreaIsAnError() throws Exception {
    assertThat(run("echo code c d >>.ci/areas.txt; ! .ci/areas run 1000"))
        .singleElement()
        .asString()
        .endsWith("there is no area d");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "pom.xml",
        "proto/src/main/proto/trivet/trivet.proto",
        "server/src/main/java/dev/trivet/api/volumes/ServedSession.java",
        "server/src/main/java/dev/trivet/extents/QuorumExtents.java",
        "server/src/main/java/dev/trivet/state/cluster/FeatureLevel.java"
      })
  void theRealTableSelectsEveryAreaForTheCore(String file) throws Exception {
    List<String> counts =
        run(
            """
            cp '%s.txt' .ci; commit
            mkdir ../records
            for area in $(due); do git rev-parse HEAD >../records/$area; done
            due | wc -l
            change %s; commit; due | wc -l
            grep -c ^area .ci/areas.txt
            """
                .formatted(REAL, file));

    assertThat(counts).containsExactly("0", counts.getLast(), counts.getLast());
  }

  @Test
  void theTestsThatGuardDataOrAccessRunForEveryChange() throws Exception {
    List<String> inAreas = run("'%s' tests".formatted(REAL));

    assertThat(inAreas).contains("dev/trivet/console/ConsoleIT.java");
    for (String guard :
        List.of(
            "AdoptAndRestoreIT",
            "DatabaseCrashIT",
            "DelegationModelIT",
            "EndOfRightsTest",
            "ForeignFolderIT",
            "HealingTest",
            "JournalModelTest",
            "LayoutModelTest",
            "MembershipCopiesTest",
            "MembershipTest",
            "MountSchedulesTest",
            "MountStressIT",
            "ReleasedDataIT",
            "RestoreModelTest",
            "SpreadExtentsTest",
            "TlsTest",
            "TokensTest",
            "VolumeCopyTest")) {
      assertThat(inAreas).noneMatch(file -> file.endsWith("/" + guard + ".java"));
      assertThat(
              run(
                  "git -C '%s' grep --untracked -h ^@Tag -- ':/*/%s.java'"
                      .formatted(REAL.getParent(), guard)))
          .as(guard)
          .doesNotContain("@Tag(\"long\")");
    }
  }

  private List<String> run(String script) throws Exception {
    ProcessBuilder shell = new ProcessBuilder("bash", "-efc", FUNCTIONS + script);
    shell.environment().put("CI_RECORDS", directory.resolve("records").toString());
    Process process =
        shell.directory(directory.resolve("checkout").toFile()).redirectErrorStream(true).start();
    String output = process.inputReader().readAllAsString();
    assertThat(process.waitFor()).as(output).isZero();
    return output.lines().toList();
  }
}

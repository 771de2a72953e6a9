package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code trivet test --all} in a checkout of stand-ins, in which the Maven stage fails. */
@Tag("system")
final class AllStagesIT {
  private static final String COMMIT =
      "git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m test";

  @TempDir private Path directory;

  @BeforeEach
  void createCheckout() throws Exception {
    var _ = ForeignProgram.GIT.require();
    Files.copy(
        Path.of("../trivet"),
        Files.createDirectory(directory.resolve("checkout")).resolve("trivet"));
    Files.copy(
        Path.of("../deploy/checkout.sh"),
        Files.createDirectory(directory.resolve("checkout/deploy")).resolve("checkout.sh"));
    run(
        """
        mkdir bin chaos-tests
        touch deploy/delete-stale-classes
        echo 'echo integration AIT BIT; echo lab short-runs' >chaos-tests/stages
        echo 'echo maven >>../started; echo "$@" >../arguments; exit 1' >bin/mvn
        echo 'echo $1 >>../started; echo built >>$IMAGE_ARCHIVE' >chaos-tests/lab
        echo target >.gitignore
        chmod +x bin/* chaos-tests/* deploy/*
        git init -q && git add .
        """
            + COMMIT);
  }

  @Test
  void aPassedStageIsLeftOutOnlyOnTheSameCommit() throws Exception {
    assertThat(startedStages()).containsExactly("maven", "short-runs");
    assertThat(directory.resolve("arguments")).content().contains("-Pall", "-Dit.test=AIT,BIT ");
    assertThat(startedStages()).containsExactly("maven");
    run(COMMIT);
    assertThat(startedStages()).containsExactly("maven", "short-runs");
  }

  @Test
  void theImageIsKeptOnlyOnTheSameCommit() throws Exception {
    Path image = directory.resolve("checkout/deploy/target/swarm-image.tar");
    assertThat(startedStages()).contains("short-runs");
    assertThat(startedStages()).doesNotContain("short-runs");
    assertThat(image).hasContent("built");
    run(COMMIT);
    assertThat(startedStages()).contains("short-runs");
    assertThat(image).hasContent("built");
  }

  @Test
  void everyRealStageCanBeRun() throws Exception {
    Path scripts = Path.of("../chaos-tests").toAbsolutePath();
    run("'" + scripts.resolve("stages") + "' >../stages");
    List<String> stages = Files.readAllLines(directory.resolve("stages"));

    assertThat(stages).anyMatch(stage -> stage.contains(" " + getClass().getSimpleName()));
    assertThat(stages)
        .map(stage -> stage.split(" ", 2)[0])
        .filteredOn(kind -> !List.of("build", "unit", "integration").contains(kind))
        .contains("swarm/operations", "kubernetes/run")
        .allSatisfy(script -> assertThat(scripts.resolve(script)).isExecutable());
  }

  @Test
  void thePartsHaveEveryStageOnceAndEachHasTheBuild() throws Exception {
    run(
        """
        '%1$s' >../whole
        for part in 1 2 3; do TEST_PART=$part/3 '%1$s'; done >../parts
        """
            .formatted(Path.of("../chaos-tests/stages").toAbsolutePath()));
    List<String> expected = new ArrayList<>(Files.readAllLines(directory.resolve("whole")));
    expected.addAll(List.of("build", "build"));

    assertThat(Files.readAllLines(directory.resolve("parts")))
        .containsExactlyInAnyOrderElementsOf(expected);
  }

  @Test
  void eachCommitHasItsOwnFirstSeedWhichMavenGets() throws Exception {
    run("bash trivet first-seed >../seeds; " + COMMIT + "; bash trivet first-seed >>../seeds");
    List<String> seeds = Files.readAllLines(directory.resolve("seeds"));
    var _ = startedStages();

    assertThat(seeds).hasSize(2).doesNotHaveDuplicates();
    assertThat(directory.resolve("arguments"))
        .content()
        .contains("-Dtrivet.first-seed=" + seeds.getLast() + " ");
  }

  @Test
  void aRunWithUncommittedChangesDoesNotCount() throws Exception {
    run("touch changed");
    assertThat(startedStages()).contains("short-runs");
    assertThat(startedStages()).contains("short-runs");
    run("rm changed");
    assertThat(startedStages()).contains("short-runs");
  }

  private List<String> startedStages() throws Exception {
    run("rm -f ../started; ! PATH=$PWD/bin:$PATH bash trivet test --all");
    return Files.readAllLines(directory.resolve("started"));
  }

  private void run(String script) throws Exception {
    ProcessBuilder shell = new ProcessBuilder("bash", "-ec", script);
    shell.environment().keySet().removeAll(List.of("FIRST_SEED", "TEST_PART"));
    shell.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process process =
        shell.directory(directory.resolve("checkout").toFile()).redirectErrorStream(true).start();
    String output = process.inputReader().readAllAsString();
    assertThat(process.waitFor()).as(output).isZero();
  }
}

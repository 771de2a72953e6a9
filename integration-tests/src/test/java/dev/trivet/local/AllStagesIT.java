package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import java.nio.file.Files;
import java.nio.file.Path;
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
    run(
        """
        mkdir bin chaos-tests
        echo 'echo integration AIT BIT; echo lab short-runs' >chaos-tests/stages
        echo 'echo maven >>../started; echo "$@" >../arguments; exit 1' >bin/mvn
        echo 'echo $1 >>../started; echo built >>$IMAGE_ARCHIVE' >chaos-tests/lab
        echo target >.gitignore
        chmod +x bin/* chaos-tests/*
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
    shell.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process process =
        shell.directory(directory.resolve("checkout").toFile()).redirectErrorStream(true).start();
    String output = process.inputReader().readAllAsString();
    assertThat(process.waitFor()).as(output).isZero();
  }
}

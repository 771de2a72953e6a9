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

/** {@code trivet test --all} in a checkout in which only the stage {@code short-runs} passes. */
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
        echo 'echo maven >>../started; exit 1' >bin/mvn
        echo 'echo short-runs >>../started' >chaos-tests/short-runs
        echo target >.gitignore
        chmod +x bin/* chaos-tests/*
        git init -q && git add .
        """
            + COMMIT);
  }

  @Test
  void aPassedStageIsLeftOutOnlyOnTheSameCommit() throws Exception {
    assertThat(startedStages()).containsExactly("maven", "short-runs");
    assertThat(startedStages()).containsExactly("maven");
    run(COMMIT);
    assertThat(startedStages()).containsExactly("maven", "short-runs");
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

package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the launcher deletes before it builds a checkout again. */
final class StaleFilesIT {
  @TempDir private Path checkout;

  @Test
  void theJarsOfAnEarlierBuildStayUntilAPomChanges() throws Exception {
    Path scripts = Files.createDirectory(checkout.resolve("deploy"));
    Files.copy(Path.of("../deploy/delete-stale-classes"), scripts.resolve("delete-stale-classes"));
    Path jar = checkout.resolve("deploy/target/trivet/lib/library-1.jar");
    run(
        """
        mkdir -p server/src/main/java && touch -d yesterday pom.xml server/pom.xml
        bash deploy/delete-stale-classes
        mkdir -p deploy/target/trivet/lib && touch deploy/target/trivet/lib/library-1.jar
        bash deploy/delete-stale-classes
        """);
    assertThat(jar).exists();

    run("touch -d tomorrow server/pom.xml && bash deploy/delete-stale-classes");

    assertThat(jar).doesNotExist();
  }

  private void run(String script) throws Exception {
    Process process =
        new ProcessBuilder("bash", "-ec", script)
            .directory(checkout.toFile())
            .redirectErrorStream(true)
            .start();
    String output = process.inputReader().readAllAsString();
    assertThat(process.waitFor()).as(output).isZero();
  }
}

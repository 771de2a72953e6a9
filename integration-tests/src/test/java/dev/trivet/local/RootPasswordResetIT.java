package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.client.TrivetClient;
import dev.trivet.node.InProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
@Timeout(240)
final class RootPasswordResetIT {
  @TempDir private Path directory;

  @Test
  void theCommandReadsTheNewPasswordFromStandardInput() throws Exception {
    Path data = directory.resolve("n1");

    try (InProcessCluster cluster = new InProcessCluster(directory, 1);
        TrivetClient before = root(cluster, "forgotten");
        TrivetClient after = root(cluster, "new")) {
      cluster.awaitStart("n1");

      before.access().addUser("root", "forgotten");
      before.access().grantRole("root", "root");
      before.access().enable();
      assertThat(before.access().users()).containsExactly("root");

      assertThat(reset(data, "new\n")).contains("root's password was reset");

      assertThatThrownBy(before.access()::users).hasMessageContaining("authentication failed");
      assertThat(after.access().users()).containsExactly("root");
    }
  }

  private static TrivetClient root(InProcessCluster cluster, String password) {
    return TestClients.builder(List.of(cluster.endpoint())).user("root", password).connect();
  }

  private static String reset(Path data, String input) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(LocalCluster.java(List.of("-XX:TieredStopAtLevel=1")));
    command.addAll(List.of(LocalCluster.MAIN, "auth", "reset-root-password", "--data-dir=" + data));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try (var in = process.outputWriter()) {
      in.write(input);
    }
    String output = String.join("\n", process.inputReader().lines().toList());
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}

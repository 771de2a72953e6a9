package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.Ports;
import dev.trivet.node.Node;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.peer.ClusterSecret;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code trivet auth enable} against a node in this process. */
@Tag("system")
final class AuthEnableIT {
  @Test
  void itListsTheAccessKeysThatAnyoneCouldHaveCreated(@TempDir Path directory) throws Exception {
    List<String> addresses = Ports.free(3).stream().map(port -> "127.0.0.1:" + port).toList();
    String endpoint = addresses.get(2);
    InitialMember self =
        new InitialMember(
            "n1", new InitialMember.Addresses(addresses.get(0), addresses.get(1), endpoint));
    NodeOptions options =
        new NodeOptions(
            "n1", directory.resolve("n1"), self.addresses(), "", ClusterSecret.NONE, List.of(self));
    try (Node node = Node.start(options, _ -> {})) {
      await().until(() -> !node.role().isEmpty());
      succeed(endpoint, "user add root:p");
      String ofRoot = createKey(endpoint, "root");
      String ofFutureUser = createKey(endpoint, "later");

      CommandRun enable = succeed(endpoint, "auth enable");

      assertThat(enable.out()).isEqualTo("authentication is on\n");
      assertThat(enable.err())
          .contains(
              ofRoot + " of user root\n",
              ofFutureUser + " of user later\n",
              "trivet access-key confirm ID");
      succeed(endpoint, "access-key confirm --user root:p " + ofRoot);
      assertThat(succeed(endpoint, "access-key ls --user root:p").out().lines())
          .filteredOn(line -> line.contains("unconfirmed"))
          .singleElement()
          .asString()
          .startsWith(ofFutureUser);
    }
  }

  private static String createKey(String endpoint, String user) {
    return succeed(endpoint, "access-key create " + user + " -o value")
        .out()
        .lines()
        .findFirst()
        .orElseThrow();
  }

  private static CommandRun succeed(String endpoint, String command) {
    CommandRun run = CommandRun.of((command + " --endpoints " + endpoint).split(" ", -1));
    assertThat(run.code()).as("%s: %s", command, run.err()).isZero();
    return run;
  }
}

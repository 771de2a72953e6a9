package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.auth.Passwords;
import dev.trivet.client.TrivetClient;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.RootPasswordReset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
@Timeout(240)
final class RootPasswordResetTest {
  @TempDir private Path directory;

  @Test
  void onlyAFreshRequestToARunningNodeReplacesThePassword() throws Exception {
    Path data = directory.resolve("n1");
    Path request = data.resolve("reset-root-password");
    try (InProcessCluster cluster = new InProcessCluster(directory, 1);
        TrivetClient before = root(cluster, "forgotten");
        TrivetClient after = root(cluster, "new")) {
      cluster.awaitStart("n1");
      assertThatThrownBy(() -> RootPasswordReset.request(data, "new", Duration.ofMinutes(1)))
          .hasMessageContaining("root does not exist");
      before.access().addUser("root", "forgotten");
      before.access().grantRole("root", "root");
      before.access().enable();
      assertThat(before.access().users()).containsExactly("root");

      RootPasswordReset.request(data, "new", Duration.ofMinutes(1));

      assertThatThrownBy(before.access()::users).hasMessageContaining("authentication failed");
      assertThat(after.access().users()).containsExactly("root");

      cluster.stop("n1");
      assertThatThrownBy(() -> RootPasswordReset.request(data, "late", Duration.ZERO))
          .hasMessageContaining("nothing was changed");
      assertThat(data).isDirectoryNotContaining("glob:**/reset-root-password*");

      try (Passwords passwords = Passwords.configured()) {
        Files.write(request, passwords.hash("stale").join().toByteArray());
      }
      Files.setLastModifiedTime(request, FileTime.fromMillis(0));
      cluster.start("n1");
      cluster.awaitStart("n1");
      await().until(() -> Files.notExists(request));
      // Requests are handled in order, so the stale one is finished once this one is gone.
      Files.createFile(request);
      await().until(() -> Files.notExists(request));
      assertThat(data).isDirectoryNotContaining("glob:**/reset-root-password*");
      assertThat(after.access().users()).containsExactly("root");
    }
  }

  @Test
  void anotherDirectoryIsRejectedAndLeftAlone() {
    assertThatThrownBy(() -> RootPasswordReset.request(directory, "new", Duration.ZERO))
        .hasMessageContaining("not the data directory");
    assertThat(directory).isEmptyDirectory();
  }

  private static TrivetClient root(InProcessCluster cluster, String password) {
    return TestClients.builder(List.of(cluster.endpoint())).user("root", password).connect();
  }
}

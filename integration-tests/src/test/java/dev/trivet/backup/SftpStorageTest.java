package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.backup.sftp.SftpLocation;
import dev.trivet.backup.sftp.SftpStorage;
import dev.trivet.backup.sftp.SshCredentials;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.storage.Storage;
import dev.trivet.parallel.Workers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.sshd.common.config.keys.KeyUtils;
import org.apache.sshd.common.config.keys.PublicKeyEntry;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** SFTP repositories on a server in this process. SftpStorageIT uses OpenSSH's, and keys. */
@Tag("system")
final class SftpStorageTest {
  private final Path directory;
  private final EmbeddedSftpServer server;

  SftpStorageTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    this.server = new EmbeddedSftpServer(directory);
  }

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  @Test
  @Tag("long")
  void filesAreStoredAsInADirectoryThoughConnectionsAreLost() throws IOException {
    try (Storage storage = open(server.knownHost(), server.password)) {
      checkStorage(storage, directory.resolve("repo"), server::dropConnections);
    }
  }

  @Test
  void thePasswordIsSentOnlyToAListedServer() throws Exception {
    String listed = server.knownHost();
    String otherKey =
        PublicKeyEntry.toString(KeyUtils.generateKeyPair("ssh-ed25519", 256).getPublic());
    assertFails("", "is not known");
    assertFails(listed.replaceFirst(" .*", " " + otherKey), "differs");
    assertFails(listed + "@revoked " + listed, "is revoked");
    assertThat(server.logins).hasValue(0);

    assertFails("nonsense\n" + listed, "rejected the key or password");
  }

  @Test
  void aMalformedLocationIsRejectedWithoutShowingItsPassword() throws IOException {
    for (String url :
        List.of(
            "sftp://me:hunter2@127.0.0.1/a",
            "sftp://127.0.0.1/a",
            "sftp://me@127.0.0.1",
            "sftp://me@127.0.0.1:70000/a")) {
      assertThatThrownBy(() -> SftpLocation.parse(url))
          .hasMessageContaining("USER@HOST")
          .hasMessageNotContaining("hunter2");
    }
    assertThat(SftpLocation.parse("SFTP://me@work@[::1]:22//a/b/"))
        .hasToString("sftp://me@work@[::1]/a/b");
    assertThat(TestCluster.offline("backup ls" + server.repo()).err())
        .contains("no backup repository at sftp://");
  }

  private void assertFails(String knownHosts, String message) {
    try (Storage storage = open(knownHosts, "wrong")) {
      assertThatThrownBy(() -> storage.get("config")).hasMessageContaining(message);
    }
  }

  private Storage open(String knownHosts, String password) {
    return new SftpStorage(
        SftpLocation.parse(server.url()), new SshCredentials(knownHosts, "", password), _ -> {});
  }

  static void checkStorage(Storage storage, Path root, Runnable disconnect) throws IOException {
    byte[] bytes = new byte[(4 << 20) + 3];
    new Random(1).nextBytes(bytes);
    assertThat(storage.get("config")).isNull();
    assertThat(names(storage)).isEmpty();
    storage.delete("absent");
    Workers.forEach(
        List.of(1, 2, 3, 4),
        i -> {
          storage.put("data/0" + i + "/file", bytes);
          if (i == 1) {
            disconnect.run();
          }
        });
    storage.put("data/02/file", new byte[0]);
    storage.delete("data/03/file");
    storage.sync();
    disconnect.run();

    assertThat(storage.get("data/04/file")).isEqualTo(bytes);
    assertThat(storage.get("data/02/file")).isEmpty();
    assertThat(storage.get("data/01/file", 70_001, 99_999))
        .isEqualTo(Arrays.copyOfRange(bytes, 70_001, 170_000));
    assertThat(storage.get("data/01/file", 4 << 20, 10)).hasSize(3);
    assertThat(storage.get("data/01/file", 5 << 20, 10)).isEmpty();
    assertThat(root.resolve("data/03/file")).doesNotExist();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(root)))
        .isEqualTo("rwx------");
    for (int i = 0; i < 4300; i++) {
      Files.createFile(root.resolve("data/03/" + i));
    }
    assertThat(names(storage)).isEqualTo(names(new DirectoryStorage(root)));
  }

  private static List<String> names(Storage storage) {
    List<String> names = new ArrayList<>();
    storage.list("data", entry -> names.add(entry.name() + " " + entry.sizeBytes()));
    return names.stream().sorted().toList();
  }
}

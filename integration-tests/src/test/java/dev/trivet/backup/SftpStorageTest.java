package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.backup.repository.Workers;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.storage.SftpLocation;
import dev.trivet.backup.storage.SftpStorage;
import dev.trivet.backup.storage.SshCredentials;
import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.TrivetException;
import dev.trivet.foreign.ForeignProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** SFTP repositories on OpenSSH's server. */
@Tag("system")
final class SftpStorageTest {
  private final Path directory;
  private final SshServer server;

  SftpStorageTest(@TempDir Path directory) throws Exception {
    this.directory = directory;
    this.server = new SshServer(directory);
  }

  @AfterEach
  void close() {
    server.close();
  }

  @Test
  void filesAreStoredAsInADirectoryThoughConnectionsAreLost() throws Exception {
    byte[] bytes = new byte[(4 << 20) + 3];
    new Random(1).nextBytes(bytes);
    Path root = directory.resolve("new/my repo");
    try (Storage storage = open(server.knownHost("host-ed25519"), "client", "")) {
      assertThat(storage.get("config")).isNull();
      assertThat(names(storage)).isEmpty();
      storage.delete("absent");
      Workers.forEach(
          List.of(1, 2, 3, 4),
          i -> {
            storage.put("data/0" + i + "/file", bytes);
            if (i == 1) {
              server.dropConnections();
            }
          });
      storage.put("data/02/file", new byte[0]);
      storage.delete("data/03/file");
      storage.sync();
      server.dropConnections();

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
  }

  @Test
  void onlyAListedHostKeyIsAccepted() throws Exception {
    String listed = server.knownHost("host-ecdsa");
    assertFails("", "client", "", "is not known");
    assertFails(listed.replaceFirst("]:\\d+", "]:1"), "client", "", "is not known");
    assertFails(server.knownHost("client"), "client", "", "differs");
    assertFails(listed + "@revoked " + listed, "client", "", "is revoked");
    assertThat(directory.resolve("sshd.log")).content().doesNotContain("Accepted");

    Path hashed = Files.writeString(directory.resolve("hashed"), listed);
    assertThat(
            new ProcessBuilder(
                    ForeignProgram.SSH_KEYGEN.require().toString(), "-H", "-f", hashed.toString())
                .start()
                .waitFor())
        .isZero();
    write("# comment\r\nnonsense\r\n" + Files.readString(hashed), "client", "");
  }

  @Test
  void aKeyNeedsItsPassphraseAndTheServersConsent() throws Exception {
    String listed = server.knownHost("host-ed25519");
    Path key = server.newKey("locked", "rsa", "a passphrase");
    assertFails(listed, "locked", "", "needs its passphrase");
    assertFails(listed, "locked.pub", "", "not a private key");
    assertFails(listed, "locked", "a passphrase", "rejected the key");

    server.authorize(key);
    write(listed, "locked", "a passphrase");
  }

  @Test
  void aMalformedLocationIsRejectedWithoutShowingItsPassword() {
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

  private void assertFails(String knownHosts, String key, String passphrase, String message) {
    assertThatThrownBy(() -> write(knownHosts, key, passphrase))
        .isInstanceOf(TrivetException.class)
        .hasMessageContaining(message);
  }

  private void write(String knownHosts, String key, String passphrase) throws IOException {
    try (Storage storage = open(knownHosts, key, passphrase)) {
      storage.put("config", new byte[1]);
    }
  }

  private Storage open(String knownHosts, String key, String passphrase) throws IOException {
    return new SftpStorage(
        SftpLocation.parse(server.url(directory + "/new/my repo")),
        new SshCredentials(knownHosts, Files.readString(directory.resolve(key)), passphrase));
  }

  private static List<String> names(Storage storage) {
    List<String> names = new ArrayList<>();
    storage.list("data", entry -> names.add(entry.name() + " " + entry.sizeBytes()));
    return names.stream().sorted().toList();
  }
}

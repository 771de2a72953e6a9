package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.backup.sftp.SftpLocation;
import dev.trivet.backup.sftp.SftpStorage;
import dev.trivet.backup.sftp.SshCredentials;
import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.TrivetException;
import dev.trivet.foreign.ForeignProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** SFTP repositories on OpenSSH's server. */
@Tag("long")
final class SftpStorageIT {
  private final Path directory;
  private final OpenSshServer server;

  SftpStorageIT(@TempDir Path directory) throws Exception {
    this.directory = directory;
    this.server = new OpenSshServer(directory);
  }

  @AfterEach
  void close() {
    server.close();
  }

  @Test
  void filesAreStoredAsInADirectoryThoughConnectionsAreLost() throws Exception {
    Path root = directory.resolve("new/my repo");
    try (Storage storage = open(server.knownHost("host-ed25519"), "client", "")) {
      SftpStorageTest.checkStorage(storage, root, server::dropConnections);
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
        new SshCredentials(knownHosts, Files.readString(directory.resolve(key)), passphrase),
        _ -> {});
  }
}

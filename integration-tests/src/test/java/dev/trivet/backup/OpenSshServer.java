package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.security.auth.module.UnixSystem;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** OpenSSH's server on loopback. It serves only SFTP, and only to the test's own key. */
final class OpenSshServer implements AutoCloseable {
  private final Path directory;
  private final String address = FreePorts.address();
  private final Process process;

  OpenSshServer(Path directory) throws IOException, InterruptedException {
    Path sshd = ForeignProgram.SSHD.require();
    this.directory = Files.createDirectories(directory);
    for (String type : List.of("ed25519", "ecdsa")) {
      var _ = newKey("host-" + type, type, "");
    }
    authorize(newKey("client", "ed25519", ""));
    Files.writeString(directory.resolve("known_hosts"), knownHost("host-ed25519"));
    if (new UnixSystem().getUid() == 0) {
      // The service's unit would create it.
      Files.createDirectories(Path.of("/run/sshd"));
    }
    String config =
        """
        ListenAddress %1$s
        HostKey %2$s/host-ed25519
        HostKey %2$s/host-ecdsa
        AuthorizedKeysFile %2$s/authorized_keys
        AuthenticationMethods publickey
        PidFile none
        StrictModes no
        UsePAM yes
        DisableForwarding yes
        Subsystem sftp internal-sftp
        ForceCommand internal-sftp -d %2$s
        """
            .formatted(address, directory);
    Path log = directory.resolve("sshd.log");
    process =
        new ProcessBuilder(
                sshd.toString(),
                "-D",
                "-e",
                "-f",
                Files.writeString(directory.resolve("sshd_config"), config).toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    await().until(() -> !process.isAlive() || Files.readString(log).contains("Server listening"));
    assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
  }

  Path newKey(String name, String type, String passphrase)
      throws IOException, InterruptedException {
    Path key = directory.resolve(name);
    assertThat(
            new ProcessBuilder(
                    ForeignProgram.SSH_KEYGEN.require().toString(),
                    "-q",
                    "-a",
                    "1",
                    "-t",
                    type,
                    "-N",
                    passphrase,
                    "-f",
                    key.toString())
                .start()
                .waitFor())
        .isZero();
    return key;
  }

  void authorize(Path key) throws IOException {
    Files.writeString(
        directory.resolve("authorized_keys"),
        Files.readString(Path.of(key + ".pub")),
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  /** The line of known_hosts that gives this server a key. */
  String knownHost(String key) throws IOException {
    return "["
        + address.replace(":", "]:")
        + " "
        + Files.readString(directory.resolve(key + ".pub"));
  }

  String url(String path) {
    return "sftp://" + System.getProperty("user.name") + "@" + address + path;
  }

  /** The options for a repository in the server's directory. */
  String repo() {
    return " --repo %s --repo-ssh-key %2$s/client --repo-known-hosts %2$s/known_hosts"
        .formatted(url("/~/repo"), directory);
  }

  void dropConnections() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
  }

  @Override
  public void close() {
    dropConnections();
    var _ = process.destroyForcibly().onExit().join();
  }
}

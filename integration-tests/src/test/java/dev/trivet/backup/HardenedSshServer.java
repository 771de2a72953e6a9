package dev.trivet.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Splitter;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * OpenSSH's server on loopback, for one ordinary account that exists only in the server's own mount
 * namespace. The account's home is {@code /run/jail/upload}. Needs root.
 *
 * <p>The property {@code trivet.sshd} names another build of the server.
 */
final class HardenedSshServer implements AutoCloseable {
  static final String USER = "trivet-sftp";

  /** The first value of a setting counts, so a test's settings precede these. */
  private static final String DEFAULTS =
      """
      HostKey DIR/host
      AuthorizedKeysFile /run/client.pub
      PidFile none
      UsePAM yes
      DisableForwarding yes
      LogLevel VERBOSE
      ForceCommand internal-sftp
      """;

  private static final String SETUP =
      """
      mount -t tmpfs -o mode=755 none /run
      mkdir -p /run/sshd /run/jail/upload
      cp ./*.pub /run
      chmod 644 /run/*.pub
      if [ -n "$DISK" ]; then mount -t tmpfs -o "size=$DISK" none home; fi
      chown 54321:54321 home
      mount --bind home /run/jail/upload
      { cat /etc/passwd; echo "$ACCOUNT:x:54321:54321::/run/jail/upload:/bin/sh"; } >/run/passwd
      echo "$ACCOUNT:$(openssl passwd -6 -in password):20000::::::" >/run/shadow
      mount --bind /run/passwd /etc/passwd
      mount --bind /run/shadow /etc/shadow
      exec "$@"
      """;

  final String password = UUID.randomUUID().toString();
  final Path home;

  private final Path directory;
  private final String address = FreePorts.address();
  private final String sshd =
      System.getProperty("trivet.sshd", ForeignProgram.SSHD.require().toString());
  private @Nullable Process process;

  /** Makes the keys {@code host} and {@code client}, and lists the first in {@code known_hosts}. */
  HardenedSshServer(Path directory) throws IOException, InterruptedException {
    var _ = ForeignProgram.OPENSSL.require();
    this.directory = directory;
    this.home = Files.createDirectories(directory.resolve("home"));
    newKey("host", "ed25519");
    newKey("client", "ed25519");
    Files.writeString(file("password"), password);
    trust("", "host");
  }

  /** Semicolons separate the settings, and {@code DIR} stands for the server's directory. */
  void start(String settings) throws IOException {
    start(settings, "");
  }

  /** The same, with a home directory on a disk of this size. */
  void start(String settings, String diskSize) throws IOException {
    close();
    String config =
        String.join("\n", Splitter.on("; ").split(settings))
            + "\nListenAddress "
            + address
            + "\n"
            + (settings.contains("Subsystem") ? "" : "Subsystem sftp internal-sftp\n")
            + DEFAULTS;
    Files.writeString(file("config"), config.replace("DIR", directory.toString()));
    ProcessBuilder builder =
        new ProcessBuilder(
                "unshare",
                "-m",
                "sh",
                "-ec",
                "umask 22\n" + SETUP,
                "sh",
                sshd,
                "-De",
                "-f",
                file("config").toString())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(file("log").toFile());
    builder.environment().put("ACCOUNT", USER);
    builder.environment().put("DISK", diskSize);
    Process started = builder.start();
    process = started;
    await().until(() -> !started.isAlive() || log().contains("Server listening"));
    assertThat(started.isAlive()).as(log()).isTrue();
  }

  boolean offersKeyExchange(String name) throws IOException, InterruptedException {
    Process check =
        new ProcessBuilder(sshd, "-t", "-f", "/dev/null", "-o", "KexAlgorithms=" + name)
            .redirectErrorStream(true)
            .start();
    String output = new String(check.getInputStream().readAllBytes(), UTF_8);
    return check.waitFor() == 0 || !output.contains(name);
  }

  void newKey(String name, String type) throws IOException, InterruptedException {
    Files.deleteIfExists(file(name));
    keygen("-t " + type + " -f " + name + " -N ");
  }

  /** Spaces separate the arguments, so one at the end gives an empty argument. */
  void keygen(String arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(ForeignProgram.SSH_KEYGEN.require().toString()));
    command.addAll(Splitter.on(' ').splitToList(arguments));
    Process keygen =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(keygen.getInputStream().readAllBytes(), UTF_8);
    assertThat(keygen.waitFor()).as(output).isZero();
  }

  /** Makes this the only key in {@code known_hosts}. */
  void trust(String marker, String key) throws IOException {
    Files.writeString(
        file("known_hosts"),
        marker + "[" + address.replace(":", "]:") + " " + Files.readString(file(key + ".pub")));
  }

  Path file(String name) {
    return directory.resolve(name);
  }

  String log() throws IOException {
    return Files.readString(file("log"));
  }

  int port() {
    return Integer.parseInt(address.substring(address.indexOf(':') + 1));
  }

  String url(String path) {
    return "sftp://" + USER + "@" + address + path;
  }

  @Override
  public void close() {
    if (process != null) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      var _ = process.destroyForcibly().onExit().join();
      process = null;
    }
  }
}

package dev.trivet.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.FreePorts;
import dev.trivet.proto.backup.Section;
import dev.trivet.s3.SourceServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A round of backups, a prune, a verification and a restore on the servers of other projects. */
@Tag("long")
@Timeout(600)
final class ForeignServersIT {
  private final Path directory;
  private final String address = FreePorts.address();
  private final String port = address.substring(address.indexOf(':') + 1);
  private final List<Process> processes = new ArrayList<>();

  ForeignServersIT(@TempDir Path directory) {
    this.directory = directory;
  }

  @AfterEach
  void stop() {
    for (Process process : processes) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      var _ = process.destroyForcibly().onExit().join();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"MINIO", "GARAGE", "SEAWEEDFS"})
  void anS3ServerKeepsARepository(SourceServer.Kind kind) throws Exception {
    try (SourceServer server = new SourceServer(directory.resolve("server"))) {
      server.start(kind);
      var _ = server.s3.createBucket(create -> create.bucket("backups"));
      checkRound(server.repo("s3://backups/a+b"));
    }
  }

  @Test
  void openSshKeepsARepository() throws Exception {
    try (OpenSshServer server = new OpenSshServer(directory.resolve("server"))) {
      checkRound(server.repo());
    }
  }

  @Test
  void rcloneKeepsARepository() throws Exception {
    makeKeys();
    launch(
        ForeignProgram.RCLONE,
        "serve sftp home --config none.conf --cache-dir cache --key host --authorized-keys client.pub --addr "
            + address);
    checkRound(sftpRepo());
  }

  /** It has one buffer for the split requests of all channels. */
  @Test
  void proFtpdKeepsARepository() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    makeKeys();
    Files.writeString(directory.resolve("authorized"), keygen("-e", "-f", "client.pub"));
    Files.setAttribute(directory.resolve("home"), "unix:uid", 4321);
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.setPosixFilePermissions(
        Files.writeString(
            directory.resolve("users"), "user:x:4321:4321::" + directory + "/home:/bin/sh\n"),
        PosixFilePermissions.fromString("rw-------"));
    Path config =
        Files.writeString(
            directory.resolve("proftpd.conf"),
            """
            ModulePath /usr/lib/proftpd
            LoadModule mod_sftp.c
            DefaultAddress 127.0.0.1
            SocketBindTight on
            Port %2$s
            UseIPv6 off
            UseReverseDNS off
            User nobody
            Group nogroup
            PidFile %1$s/pid
            ScoreboardFile %1$s/scoreboard
            WtmpLog off
            TransferLog none
            ControlsEngine off
            AuthOrder mod_auth_file.c
            AuthUserFile %1$s/users
            DefaultRoot ~
            AllowOverwrite on
            SFTPEngine on
            SFTPHostKey %1$s/host
            SFTPAuthorizedUserKeys file:%1$s/authorized
            """
                .formatted(directory, port));
    launch(ForeignProgram.PROFTPD, "-n -c " + config);
    checkRound(sftpRepo());
  }

  private void makeKeys() throws IOException, InterruptedException {
    Files.createDirectory(directory.resolve("home"));
    var _ = keygen("-t", "ecdsa", "-m", "PEM", "-N", "", "-f", "host");
    var _ = keygen("-t", "ed25519", "-N", "", "-f", "client");
    Files.writeString(
        directory.resolve("known_hosts"),
        "[127.0.0.1]:" + port + " " + Files.readString(directory.resolve("host.pub")));
  }

  private String keygen(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(arguments));
    command.addFirst(ForeignProgram.SSH_KEYGEN.require().toString());
    Process process = new ProcessBuilder(command).directory(directory.toFile()).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).isZero();
    return output;
  }

  /** Spaces separate the arguments. Returns once the server has let the client in. */
  private void launch(ForeignProgram program, String arguments) throws IOException {
    Path log = directory.resolve("server.log");
    Process process =
        new ProcessBuilder((program.require() + " " + arguments).split(" ", -1))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    processes.add(process);
    await()
        .untilAsserted(() ->
            assertThat(TestCluster.offline("backup ls" + sftpRepo()).err())
                .as(Files.readString(log))
                .contains("no backup repository"));
  }

  private String sftpRepo() {
    return " --repo sftp://user@%s/trivet --repo-ssh-key %2$s/client --repo-known-hosts %2$s/known_hosts"
        .formatted(address, directory);
  }

  private void checkRound(String location) throws Exception {
    String repo =
        location
            + " --repo-key-file "
            + Files.writeString(directory.resolve("key"), "the key of this test");
    Section docs = Section.newBuilder().setKind(Section.Kind.VOLUME).setName("docs").build();
    try (BackupNode node = new BackupNode(directory.resolve("node"))) {
      SampleItems sample = new SampleItems(node, directory);
      sample.files("docs", "d", 30, 700_000);
      node.importFiles("gone", "file", BackupNode.text(1, 200_000));
      String first = node.run("backup create -o value" + repo);
      var _ = node.run("volume rm gone");
      String second = node.run("backup create -o value" + repo);

      assertThat(node.run("backup prune --keep-last 1 -o value" + repo)).isEqualTo(first);
      assertThat(node.run("backup verify" + repo)).isEqualTo(second + " intact");
      var _ = node.run("backup restore --volume docs --as copy" + repo);

      assertThat(RestoredItems.read(node.client, docs, "copy")).isEqualTo(sample.items);
    }
  }
}

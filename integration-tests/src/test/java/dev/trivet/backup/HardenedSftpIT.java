package dev.trivet.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Splitter;
import dev.trivet.backup.sftp.SftpLocation;
import dev.trivet.backup.sftp.SftpStorage;
import dev.trivet.backup.sftp.SshCredentials;
import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.TrivetException;
import dev.trivet.launch.Main;
import dev.trivet.mount.MountableMachine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** SFTP repositories on OpenSSH's server, under the restrictions of guides and providers. */
@Tag("system")
final class HardenedSftpIT {
  private static final String JAIL = "ChrootDirectory /run/jail; ";
  private static final String SFTP = "ForceCommand internal-sftp ";

  private final Path directory;
  private final HardenedSshServer server;
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private String key = "client";
  private String password = "";

  HardenedSftpIT(@TempDir Path directory) throws Exception {
    MountableMachine.require();
    this.directory = directory;
    this.server = new HardenedSshServer(directory);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void aServerWithManyRestrictionsAtOnceWorks() throws Exception {
    server.start(
        JAIL
            + SFTP
            + "-d /upload -u 0 -P setstat,fsetstat,statvfs,hardlink,symlink; MaxSessions 1; MaxAuthTries 1; RekeyLimit 256K; "
            + "Banner DIR/host.pub; KexAlgorithms sntrup761x25519-sha512@openssh.com; Ciphers aes256-gcm@openssh.com");

    assertWorks();

    assertThat(server.log()).containsOnlyOnce("Accepted publickey");
    assertThat(warnings).isEmpty();
  }

  @Test
  void aCommandPrintsNoLinesOfTheSshLibrary() throws Exception {
    server.start("Banner DIR/host.pub");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-cp"));
    command.addAll(List.of(System.getProperty("java.class.path"), Main.class.getName()));
    command.addAll(Splitter.on(' ').splitToList("backup ls" + repoOptions("/~/repo")));

    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .contains("no backup repository at")
        .doesNotContain(" INFO ", " WARN ");
    assertThat(process.waitFor()).isPositive();
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(
      strings = {
        "MaxSessions 2",
        "RekeyLimit 16K 1s",
        "Compression no; LoginGraceTime 20; AuthenticationMethods publickey; AllowUsers trivet-sftp",
        "ForceCommand none; Subsystem sftp /usr/lib/openssh/sftp-server",
        SFTP + "-u 0177",
        SFTP + "-p open,close,read,write,lstat,fstat,opendir,readdir,remove,mkdir,stat,rename",
        "KexAlgorithms curve25519-sha256@libssh.org; Ciphers chacha20-poly1305@openssh.com",
        "KexAlgorithms curve25519-sha256; Ciphers aes128-gcm@openssh.com",
        "KexAlgorithms ecdh-sha2-nistp521; Ciphers aes256-ctr; MACs hmac-sha2-512-etm@openssh.com",
        "KexAlgorithms ecdh-sha2-nistp384; Ciphers aes192-ctr; MACs hmac-sha2-256-etm@openssh.com",
        "KexAlgorithms diffie-hellman-group16-sha512; Ciphers aes128-ctr; MACs hmac-sha2-512",
        "KexAlgorithms diffie-hellman-group18-sha512",
        "KexAlgorithms diffie-hellman-group-exchange-sha256"
      })
  void aRestrictedServerWorks(String settings) throws Exception {
    server.start(settings);

    assertWorks();

    assertThat(server.log()).containsOnlyOnce("Accepted publickey");
  }

  @Tag("long")
  @Test
  void everyPostQuantumKeyExchangeOfTheServerWorks() throws Exception {
    int offered = 0;
    for (String name :
        List.of(
            "sntrup761x25519-sha512@openssh.com",
            "sntrup761x25519-sha512",
            "mlkem768x25519-sha256")) {
      if (server.offersKeyExchange(name)) {
        server.start("KexAlgorithms " + name);
        assertWorks();
        offered++;
      }
    }
    assertThat(offered).isPositive();
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"rsa, rsa-sha2-512", "rsa, rsa-sha2-256", "ecdsa, ecdsa-sha2-nistp256"})
  void otherTypesOfKeysWorkAndTheKnownHostKeyIsChosen(String type, String algorithm)
      throws Exception {
    server.newKey("client", type);
    server.newKey("known", type);
    server.trust("", "known");
    server.start(
        "HostKey DIR/known; HostKeyAlgorithms ssh-ed25519,%1$s; PubkeyAcceptedAlgorithms rsa-sha2-512,%1$s"
            .formatted(algorithm));

    assertWorks();
  }

  @Test
  void aServerWithoutExtensionsRenewsLocksButReplacesNothingAndWarns() throws Exception {
    server.start(SFTP + "-P posix-rename,fsync");
    Path lock = server.home.resolve("repo/locks/own");

    try (Storage storage = open()) {
      for (byte[] content : List.of(new byte[0], bytes(9))) {
        storage.delete("locks/own");
        storage.put("locks/own", content);
        Files.setLastModifiedTime(lock, FileTime.fromMillis(0));
        storage.put("locks/own", content);
        assertThat(Files.getLastModifiedTime(lock).toMillis()).isPositive();
      }
      assertThatThrownBy(() -> storage.put("locks/own", bytes(8)))
          .hasMessageContaining("posix-rename");
      storage.sync();
    }

    assertThat(TestCluster.files(server.home)).containsExactly(lock);
    assertThat(lock).hasBinaryContent(bytes(9));
    assertThat(warnings).singleElement().asString().contains("fsync");
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ChrootDirectory /run/jail | at the top of a chroot",
        SFTP + "-R | read-only server",
        SFTP + "-P mkdir | permission denied",
        SFTP + "-P write | permission denied",
        SFTP + "-P rename,posix-rename | permission denied",
        SFTP + "-P readdir | cannot list",
        SFTP + "-P read | cannot read",
        SFTP + "-P remove | remove files",
        "MaxSessions 0 | did not start SFTP",
        "ChrootDirectory /run/jail/upload | did not start SFTP",
        "ForceCommand /usr/sbin/nologin | did not start SFTP",
        "ForceCommand echo Welcome && /usr/lib/openssh/sftp-server | did not start SFTP",
        "ForceCommand none; Subsystem other /bin/true | did not start SFTP",
        "Ciphers aes256-ctr; MACs umac-128-etm@openssh.com | that Trivet lacks: umac-128-etm",
        "DenyUsers trivet-sftp | rejected the key",
        "DenyUsers trivet-sftp; MaxAuthTries 1 | rejected the key",
        "AuthenticationMethods publickey,password | also needs password"
      })
  void whatCannotWorkFailsWithItsReason(String settings, String reason) throws Exception {
    server.start(settings);

    assertFails(reason);
  }

  @Test
  void aFullDiskFailsTheWriteKeepsTheOldFileAndLetsFilesBeDeleted() throws Exception {
    server.start("MaxSessions 1", "1m");

    try (Storage storage = open()) {
      storage.put("data/old", bytes(600_000));
      assertThatThrownBy(() -> storage.put("data/old", bytes(600_001)))
          .hasMessageContaining("disk or quota is full");

      assertThat(storage.get("data/old")).isEqualTo(bytes(600_000));
      assertThat(names(storage)).containsExactly("data/old");
      storage.delete("data/old");
      storage.put("data/new", bytes(600_001));
    }
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(
      strings = {
        "AuthenticationMethods password; MaxAuthTries 1",
        "AuthenticationMethods keyboard-interactive; MaxAuthTries 1",
        "UsePAM no; MaxAuthTries 1"
      })
  void aPasswordWorksAndAWrongOneIsNamed(String settings) throws Exception {
    server.start(settings);
    key = "";
    password = server.password;
    assertWorks();

    password = "wrong";
    assertFails("rejected the key or password");
  }

  @Tag("long")
  @Test
  void aKeyIsCombinedWithAPasswordButAPassphraseIsNeverSent() throws Exception {
    server.start("AuthenticationMethods publickey,password");
    password = server.password;
    assertWorks();

    server.keygen("-p -a 1 -f client -N " + password);
    assertFails("also needs password");
  }

  @Tag("long")
  @Test
  void aHostCertificateMustBeValidForThisHostAndComeFromAListedAuthority() throws Exception {
    server.newKey("ca", "ed25519");
    String settings = "HostCertificate DIR/host-cert.pub";
    server.trust("@cert-authority ", "ca");
    for (String wrong :
        List.of(
            "-s client -n 127.0.0.1", "-s ca -n other", "-s ca", "-s ca -n 127.0.0.1 -V -2d:-1d")) {
      server.keygen(wrong + " -h -I test host.pub");
      server.start(settings);
      assertFails("has no certificate that is valid");
      assertThat(server.log()).doesNotContain("Accepted");
    }
    server.keygen("-s ca -n 127.0.0.1 -h -I test host.pub");
    server.start(settings);
    assertWorks();

    String listed = Files.readString(server.file("known_hosts"));
    Files.writeString(
        server.file("known_hosts"), listed + listed.replace("@cert-authority", "@revoked"));
    assertFails("is revoked");
    server.trust("", "host");
    assertWorks();
  }

  @Tag("long")
  @Test
  void aHostKeyThatIsListedWithoutThePortIsAccepted() throws Exception {
    server.start("");
    Files.writeString(
        server.file("known_hosts"), "127.0.0.1 " + Files.readString(server.file("host.pub")));

    assertWorks();
  }

  @Tag("long")
  @Test
  void aConnectionThatIsTurnedAwayIsTriedAgain() throws Exception {
    server.start("MaxStartups 1");
    try (Storage storage = open()) {
      CompletableFuture<Void> write;
      try (Socket waiting = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
        assertThat(waiting.getInputStream().read()).isEqualTo('S');
        write = CompletableFuture.runAsync(() -> storage.put("config", bytes(1)));
        await().until(() -> server.log().contains("MaxStartups"));
      }

      write.join();
    }
    assertThat(server.home.resolve("repo/config")).hasBinaryContent(bytes(1));
  }

  @Tag("long")
  @Test
  void aConnectionAnswersKeepalivesAndReturnsAfterAnIdleTimeout() throws Exception {
    server.start(
        "LogLevel DEBUG1; ClientAliveInterval 1; ClientAliveCountMax 3; ChannelTimeout session:*=5; UnusedConnectionTimeout 1");
    try (Storage storage = open()) {
      storage.put("config", bytes(1));
      await().until(() -> server.log().contains("terminating inactive connection"));

      assertThat(storage.get("config")).isEqualTo(bytes(1));
    }
    assertThat(server.log()).doesNotContain("client not responding");
  }

  @Tag("long")
  @Test
  void aLargeListingLetsItsVisitorUseTheOnlyChannel() throws Exception {
    server.start("MaxSessions 1");
    try (Storage storage = open()) {
      storage.put("data/first", bytes(1));
      for (int i = 0; i < 4_300; i++) {
        Files.createFile(server.home.resolve("repo/data/" + i));
      }

      storage.list("data", entry -> storage.delete(entry.name()));
    }
    assertThat(server.home.resolve("repo/data")).isEmptyDirectory();
  }

  @Tag("long")
  @Test
  void commandsWorkWithAUserCertificateInAChrootAndRestoreFromAReadOnlyServer() throws Exception {
    String settings =
        JAIL + "AuthorizedKeysFile none; TrustedUserCAKeys DIR/ca.pub; MaxSessions 1; " + SFTP;
    String repo = repoOptions("/upload/repo");
    String sign = "-s ca -I test -n " + HardenedSshServer.USER;
    server.newKey("ca", "ed25519");
    server.start(settings + "-P posix-rename,fsync");

    try (BackupNode node = new BackupNode(directory.resolve("node"))) {
      node.importFiles("files", "large", BackupNode.text(1, 2_000_000));
      server.keygen(sign + " -V -2d:-1d client.pub");
      assertThat(node.attempt("backup create --no-encryption" + repo).err())
          .contains("not valid now");
      server.keygen(sign + " client.pub");
      assertThat(node.attempt("backup create --no-encryption" + repo).err())
          .containsOnlyOnce("fsync@openssh.com");
      var _ = node.run("put key value");
      var _ = node.run("backup create --no-encryption --keep 1" + repo);

      List<Path> saved = TestCluster.files(server.home);
      server.start(settings + "-R");
      var _ = node.run("backup verify" + repo);
      var _ = node.run("backup restore --volume files --as copy" + repo);
      assertThat(node.files("copy")).isEqualTo(node.files("files"));
      for (String denied : List.of("-R", "-P remove")) {
        assertThat(TestCluster.files(server.home)).isEqualTo(saved);
        server.start(settings + denied);
        assertThat(node.attempt("backup create --no-encryption" + repo).code()).isPositive();
        assertThat(node.attempt("backup prune --keep-last 1" + repo).code()).isPositive();
      }
    }
  }

  private void assertWorks() throws IOException {
    try (Storage storage = open()) {
      writeAndRead(storage);
    }
    assertThat(server.home.resolve("repo/data/1/file")).hasBinaryContent(bytes(300_001));
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(server.home.resolve("repo"))))
        .isEqualTo("rwx------");
  }

  private void assertFails(String reason) throws IOException {
    try (Storage storage = open()) {
      assertThatThrownBy(() -> writeAndRead(storage))
          .isInstanceOf(TrivetException.class)
          .hasMessageContaining(reason);
    }
  }

  /** Uses every request of a backup and a prune, from more threads than there are channels. */
  private static void writeAndRead(Storage storage) {
    storage.put("data/first", bytes(5));
    List<String> written =
        IntStream.range(0, 10)
            .boxed()
            .gather(
                Gatherers.mapConcurrent(
                    10,
                    i -> {
                      String name = "data/" + i + "/file";
                      storage.put(name, bytes(300_000 + i));
                      assertThat(storage.get(name)).isEqualTo(bytes(300_000 + i));
                      return name;
                    }))
            .toList();
    storage.delete("data/first");
    storage.sync();
    assertThat(storage.get("data/first")).isNull();
    assertThat(names(storage)).containsExactlyInAnyOrderElementsOf(written);
  }

  private String repoOptions(String path) {
    return " --repo %s --repo-ssh-key %s --repo-known-hosts %s"
        .formatted(server.url(path), server.file(key), server.file("known_hosts"));
  }

  private Storage open() throws IOException {
    return new SftpStorage(
        SftpLocation.parse(server.url("/~/repo")),
        new SshCredentials(
            Files.readString(server.file("known_hosts")),
            key.isEmpty() ? "" : Files.readString(server.file(key)),
            password),
        warnings::add);
  }

  private static List<String> names(Storage storage) {
    List<String> names = new ArrayList<>();
    storage.list("data", entry -> names.add(entry.name()));
    return names;
  }

  private static byte[] bytes(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }
}

package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.Access;
import dev.trivet.client.TrivetClient;
import dev.trivet.files.content.OpenFile;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.local.TestClients;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeTls;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import dev.trivet.proto.log.StoragePermission;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** A mount with uncommitted changes waits while it is rejected, and then commits them all. */
@Tag("system")
@Timeout(value = 3, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class CredentialChangesIT {
  private static final byte[] CONTENT = InProcessMounts.bytes(5000);

  @TempDir private Path directory;
  private final List<String> files = new ArrayList<>();

  @Test
  void noChangeOfPasswordUserOrRoleCostsData() throws Throwable {
    Path password = Files.writeString(directory.resolve("password"), "first\n");
    try (InProcessNode node = new InProcessNode();
        TrivetClient root = TestClients.builder(node.endpoints()).user("root", "secret").connect();
        TrivetClient app =
            TestClients.builder(node.endpoints()).userWithPasswordFile("app", password).connect()) {
      Access access = root.access();
      enableAuthentication(access);
      var _ = root.volumes().create("v", 0, false);
      access.disable();
      try (TestMount mount = mount(app)) {
        outlast(
            mount,
            access::enable,
            () -> {
              access.addUser("app", "first");
              addRole(access);
            });
        outlast(
            mount,
            () -> access.changePassword("app", "second"),
            () -> access.changePassword("app", "first"));
        outlast(
            mount,
            () -> {
              Files.delete(password);
              access.changePassword("app", "third");
            },
            () -> Files.writeString(password, "third \r\n"));
        outlast(mount, () -> access.deleteRole("writers"), () -> addRole(access));
        outlast(
            mount,
            () -> access.deleteUser("app"),
            () -> {
              access.addUser("app", "third");
              access.grantRole("app", "writers");
            });

        // The file is ahead of the cluster when the token is revoked.
        Files.writeString(password, "fourth");
        access.changePassword("app", "third");
        assertThat(mount.session().renewNow()).isTrue();
        syncThroughTheJournal(mount);
      }
      assertStored(root);
    }
  }

  @Test
  void aNewCaAndClientCertificateAreReadWithoutARestart() throws Throwable {
    Path ofNode = Files.createDirectory(directory.resolve("node"));
    Path ofClient = Files.createDirectory(directory.resolve("client"));
    TestCertificates first = new TestCertificates(ofNode, "ca").sign("both");
    Executable distribute =
        () -> {
          for (String name : List.of("ca.pem", "both.pem", "both.key")) {
            Files.copy(
                ofNode.resolve(name), ofClient.resolve(name), StandardCopyOption.REPLACE_EXISTING);
          }
        };
    distribute.execute();
    TlsFiles served = new TlsFiles(first.certificate("both"), first.key("both"), first.authority());
    try (InProcessCluster cluster =
            new InProcessCluster(
                directory,
                1,
                options ->
                    options.with(
                        new NodeTls(Certificates.read(served, InstantSource.system()), null)));
        TrivetClient client =
            TestClients.builder(List.of(cluster.endpoint()))
                .user("root", "secret")
                .trust(ofClient.resolve("ca.pem"))
                .certificate(ofClient.resolve("both.pem"), ofClient.resolve("both.key"))
                .reloadCertificates()
                .connect()) {
      cluster.awaitStart("n1");
      var _ = client.volumes().create("v", 0, false);
      try (TestMount mount = mount(client)) {
        // The certificate names no user, so the client must notice that it needs a token now.
        enableAuthentication(client.access());
        outlast(
            mount,
            () -> {
              cluster.stop("n1");
              var _ = new TestCertificates(ofNode, "ca").sign("both");
              Files.writeString(ofClient.resolve("both.key"), "half written");
              cluster.start("n1");
              cluster.awaitStart("n1");
            },
            distribute);
        syncThroughTheJournal(mount);
      }
      assertStored(client);
    }
  }

  private void outlast(TestMount mount, Executable change, Executable repair) throws Throwable {
    OpenFile file = create(mount);
    mount.close(file);
    change.execute();
    AtomicInteger attempts = new AtomicInteger();
    mount.channel.rejection =
        method -> {
          attempts.addAndGet(method.equals("Mutate") ? 1 : 0);
          return null;
        };
    CompletableFuture<Void> commit = InProcessMounts.inBackground(mount.state.changes()::drain);
    await().until(() -> attempts.get() > 3 || commit.isDone());
    assertThat(commit).isNotDone();

    repair.execute();

    assertThat(commit).succeedsWithin(Duration.ofMinutes(1));
  }

  /** An fsync that leaves entries uncommitted has used a framed connection. */
  private void syncThroughTheJournal(TestMount mount) {
    OpenFile file = create(mount);
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          mount.write(file, 0, CONTENT);
          mount.state.files().sync(file);
          return mount.state.changes().uncommittedEntries() >= 5;
        });
    mount.state.changes().drain();
  }

  private OpenFile create(TestMount mount) {
    files.add("file-" + files.size());
    OpenFile file = mount.create(files.getLast());
    mount.write(file, 0, CONTENT);
    return file;
  }

  private void assertStored(TrivetClient client) {
    try (TestMount next = mount(client)) {
      assertThat(files).allSatisfy(name -> assertThat(next.content(name)).isEqualTo(CONTENT));
    }
  }

  private static TestMount mount(TrivetClient client) {
    return TestMount.framed(client, "v", TestMount.settings(1 << 20, TestMount.NEVER));
  }

  private static void enableAuthentication(Access access) {
    access.addUser("root", "secret");
    access.grantRole("root", "root");
    access.enable();
  }

  private static void addRole(Access access) {
    access.addRole("writers");
    access.grant(
        "writers",
        StoragePermission.newBuilder()
            .setKind(StoragePermission.Kind.VOLUME)
            .setName("v")
            .setIsWritable(true)
            .build());
    access.grantRole("app", "writers");
  }
}

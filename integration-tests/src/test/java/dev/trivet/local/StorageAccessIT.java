package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.log.VolumeRecord;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Owners, permissions and the trash, managed by the command line on a real node. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class StorageAccessIT {
  private static final int NOT_ALLOWED = 6;

  private final Path directory;
  private LocalCluster cluster;

  StorageAccessIT(@TempDir Path directory) {
    this.directory = directory;
  }

  @BeforeAll
  void start() throws Exception {
    cluster = LocalCluster.at(directory, 1, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(Duration.ofMinutes(2));
    Files.write(directory.resolve("large"), new byte[200_000]);
    Files.writeString(directory.resolve("password"), "\uFEFFp\r\n");
    ok("root", "volume create early");
    ok("root", "user add root:p");
    ok("root", "user add alice --new-password-file DIR/password");
    ok("root", "user add bob:p");
    ok("root", "user grant-role alice volume-creator");
    ok("root", "user grant-role alice bucket-creator");
    ok("root", "role add team");
    ok("root", "user grant-role bob team");
    ok("root", "auth enable");
  }

  @AfterAll
  void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void aUserWithoutARoleCannotTouchAnothersStorage() {
    ok("root", "blob cp --create-bucket DIR/large trivet:secrets/a");
    ok("root", "volume create secret");

    for (String command :
        List.of(
            "blob cp trivet:secrets/a DIR/stolen",
            "blob cp DIR/large trivet:secrets/b",
            "blob cp DIR/password trivet:secrets/b",
            "blob ls secrets",
            "blob rm secrets/a",
            "blob rb secrets",
            "blob chown secrets alice",
            "volume rm secret",
            "volume create secret --if-absent",
            "volume update secret --quota 1g",
            "volume update secret --owner alice",
            "cluster set storage-access open",
            "cluster erase-deleted",
            "cluster finalize-upgrade",
            "cluster add --storage n1",
            "cluster drain n1",
            "cluster zone n1 rack-a",
            "role grant team read volume secret")) {
      assertThat(run("alice", command).code()).as(command).isEqualTo(NOT_ALLOWED);
    }
    assertThat(ok("alice", "volume ls") + ok("alice", "blob ls")).doesNotContain("secret");
  }

  @Test
  void oneCommandMakesAKeyForOneBucketAndAUserCreatesOnlyIfItMay() {
    ok("root", "bucket create site --owner bob");

    String id =
        ok("root", "access-key create --bucket site --read-only --expires 90d -o value")
            .lines()
            .findFirst()
            .orElseThrow();

    assertThat(ok("root", "access-key ls"))
        .containsPattern(id + " +root +read +site +\\S+Z +\\S+Z +- ");
    assertThat(ok("bob", "bucket inspect site"))
        .contains("user bob: full (owner)", "key " + id + ": read (of user root)");
    assertThat(run("bob", "bucket create more").err())
        .contains("trivet user grant-role bob bucket-creator");
    assertThat(run("bob", "volume create more").code()).isEqualTo(NOT_ALLOWED);
    for (String options :
        List.of(
            "", " --bucket= root", " --bucket site --expires 90", " --bucket site --expires 0")) {
      assertThat(run("root", "access-key create" + options).code()).as(options).isEqualTo(2);
    }
  }

  @Test
  void aRoleGivesExactlyTheAccessThatWasGranted() {
    ok("alice", "blob cp --create-bucket DIR/large trivet:team-logs/a");

    ok("root", "role grant team read bucket --prefix team-");
    ok("root", "role grant team readwrite key --prefix team/");
    ok("bob", "blob cp trivet:team-logs/a DIR/copy");
    ok("bob", "put team/k v");
    assertThat(run("bob", "blob rm team-logs/a").code()).isEqualTo(NOT_ALLOWED);

    ok("root", "role grant team readwrite bucket --prefix team-");
    ok("bob", "blob rm team-logs/a");
    assertThat(ok("bob", "role get team"))
        .contains("readwrite bucket prefix 'team-'", "readwrite key prefix 'team/'");

    ok("root", "role revoke team bucket --prefix team-");
    assertThat(run("bob", "blob ls team-logs").code()).isEqualTo(NOT_ALLOWED);
  }

  @Test
  void aVolumeWithoutOwnerIsClosedUntilRootAssignsOne() {
    assertThat(run("root", "doctor --folder DIR").out()).contains("warn  owners", "volume early");
    assertThat(run("bob", "volume update early --quota 1g").code()).isEqualTo(NOT_ALLOWED);
    ok("root", "volume update early --owner bob");
    ok("bob", "volume update early --quota 1g");
    assertThat(run("alice", "volume update early --quota 2g").code()).isEqualTo(NOT_ALLOWED);

    ok("root", "cluster set storage-access open");
    int whileOpen = run("alice", "volume update early --quota 2g").code();
    ok("root", "cluster set storage-access owner");
    assertThat(whileOpen).isZero();
  }

  @Test
  void aSessionIsNeitherListedNorUsableByAnotherUser() {
    ok("alice", "volume create mounted");
    ok("root", "role grant team readwrite volume mounted");
    try (TrivetClient alice = client("alice");
        TrivetClient bob = client("bob")) {
      long id = open(alice, "mounted");
      var other = VolumesGrpc.newBlockingStub(bob.channel());

      assertThat(bob.volumes().get("mounted").getSessionId()).isNotIn(0L, id);
      assertThat(bob.volumes().list()).extracting(VolumeRecord::getSessionId).doesNotContain(id);
      assertDenied(() -> other.mutate(MutateRequest.newBuilder().setSessionId(id).build()));
      assertDenied(
          () -> other.closeSession(CloseSessionRequest.newBuilder().setSessionId(id).build()));
      assertDenied(() ->
          other.getAttributes(
              GetAttributesRequest.newBuilder().setSessionId(id).setInode(1).build()));
      assertDenied(() ->
          other
              .readFile(ReadFileRequest.newBuilder().setSessionId(id).setInode(1).build())
              .hasNext());
    }
  }

  @Test
  void aReaderCannotWriteAndCannotKeepTheOwnerOut() {
    ok("alice", "volume create shown");
    ok("root", "role grant team read volume shown");
    try (TrivetClient alice = client("alice");
        TrivetClient bob = client("bob")) {
      var reader = VolumesGrpc.newBlockingStub(bob.channel());
      long id = open(bob, "shown");
      var root = GetAttributesRequest.newBuilder().setSessionId(id).setInode(1).build();
      assertThat(reader.getAttributes(root).getAttributes().getInode()).isEqualTo(1);
      assertDenied(() -> reader.mutate(MutateRequest.newBuilder().setSessionId(id).build()));

      open(alice, "shown");

      assertThatThrownBy(() -> reader.getAttributes(root)).hasMessageContaining("fenced");
    }
  }

  @Test
  void aRemovedVolumeCanBeRestoredByItsOwnerUntilItIsPurged() {
    ok("alice", "volume create db --quota 7m");

    assertThat(run("alice", "volume rm db").err()).contains("undelete db", "volume purge --all");
    assertThat(ok("alice", "volume ls -o value").lines()).doesNotContain("db");
    assertThat(run("alice", "doctor --folder DIR").out()).contains("trash: holds 0 bytes in db");
    assertThat(run("bob", "volume undelete db").code()).isEqualTo(NOT_ALLOWED);
    assertThat(ok("bob", "volume purge --all -o value")).isEqualTo("0\n");

    ok("alice", "volume create db");
    assertThat(run("alice", "volume undelete db").err()).contains("exists");
    assertThat(ok("alice", "volume undelete db --as db-old")).contains("quota 7340032");

    ok("alice", "volume rm db --purge");
    ok("alice", "volume rm db-old");
    assertThat(ok("alice", "volume ls --trash -o value")).isEqualTo("db-old\n");
    ok("alice", "volume rm db-old --purge");
    assertThat(ok("alice", "volume ls --trash -o value")).isEmpty();
  }

  private static void assertDenied(ThrowingCallable call) {
    assertThatThrownBy(call).hasMessageContaining("PERMISSION_DENIED");
  }

  private static long open(TrivetClient client, String volume) {
    return VolumesGrpc.newBlockingStub(client.channel())
        .openSession(
            OpenSessionRequest.newBuilder().setVolume(volume).setTtlMillis(600_000).build())
        .getSession()
        .getSessionId();
  }

  private TrivetClient client(String user) {
    return TestClients.builder(cluster.endpoints()).user(user, "p").connect();
  }

  private String ok(String user, String command) {
    CommandRun run = run(user, command);
    assertThat(run.code()).as("%s: %s", command, run.err()).isZero();
    return run.out();
  }

  private CommandRun run(String user, String command) {
    String line = command + " --user " + user + ":p --endpoints " + cluster.endpoints().getFirst();
    return CommandRun.of(
        Stream.of(line.split(" ", -1))
            .map(word -> word.replace("DIR", directory.toString()))
            .toArray(String[]::new));
  }
}

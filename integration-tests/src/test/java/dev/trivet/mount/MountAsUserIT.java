package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.local.TestClients;
import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthUserAddRequest;
import dev.trivet.proto.etcd.AuthUserChangePasswordRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A volume at a node that asks who calls. */
@Timeout(value = 240, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class MountAsUserIT {
  private static final Duration READY = Duration.ofMinutes(2);

  /** Long enough for a node to check a password meanwhile, on a machine that is busy. */
  private static final Duration SESSION = Duration.ofSeconds(6);

  /** Too much to travel within a command. */
  private static final int LARGE = 100_000;

  @TempDir private Path folder;

  @Test
  void aVolumeStaysMountedWhenTheTokenOfItsUserEnds() throws Exception {
    String obstacle = MountProcess.obstacle();
    Assumptions.assumeTrue(obstacle.isEmpty(), obstacle);
    Path directory = Files.createDirectory(folder.resolve("mounted"));
    Path file = directory.resolve("file");
    // With all its compilers: the simplest alone makes checking a password take many times as long.
    try (LocalCluster cluster = LocalCluster.at(folder, 1, List.of())) {
      cluster.startAll();
      cluster.awaitReady(READY);
      try (TrivetClient root = user(cluster, "root");
          TrivetClient alice = user(cluster, "alice")) {
        AuthGrpc.AuthBlockingStub users = AuthGrpc.newBlockingStub(root.channel());
        turnOn(users);
        alice.volumes().create("home", 0, false);

        try (VolumeMount mount = VolumeMount.open(alice, "home", directory, "test", SESSION)) {
          append(file, "1");
          endTokens(users);
          append(file, "2");
          endTokens(users);

          // Longer than a session lasts that nobody renews.
          await()
              .during(SESSION.plusSeconds(2))
              .atMost(SESSION.multipliedBy(5))
              .until(() -> mount.local().isCertain() && !mount.isFenced());
          append(file, "3");
        }
        try (VolumeMount _ = VolumeMount.open(alice, "home", directory, "test", SESSION)) {
          assertThat(file).hasContent("123");
        }
      }
    }
  }

  @Test
  void whatIsBeingWrittenIsStoredWhenAuthenticationIsTurnedOn() throws Exception {
    String obstacle = MountProcess.obstacle();
    Assumptions.assumeTrue(obstacle.isEmpty(), obstacle);
    Path directory = Files.createDirectory(folder.resolve("mounted"));
    try (LocalCluster cluster = LocalCluster.at(folder, 1, List.of())) {
      cluster.startAll();
      cluster.awaitReady(READY);
      try (TrivetClient root = user(cluster, "root");
          TrivetClient alice = user(cluster, "alice")) {
        alice.volumes().create("home", 0, false);
        // None of its own calls comes between.
        try (VolumeMount _ = VolumeMount.open(alice, "home", directory, "test", READY);
            FileChannel file =
                FileChannel.open(
                    directory.resolve("file"),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE)) {
          int _ = file.write(ByteBuffer.allocate(LARGE));

          turnOn(AuthGrpc.newBlockingStub(root.channel()));
          file.force(true);
        }
      }
    }
  }

  private static void append(Path file, String text) throws IOException {
    Files.writeString(
        file, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND, StandardOpenOption.SYNC);
  }

  private static TrivetClient user(LocalCluster cluster, String name) {
    return TestClients.builder(cluster.endpoints()).user(name, name).connect();
  }

  private static void turnOn(AuthGrpc.AuthBlockingStub users) {

    add(users, "root", "root");
    add(users, "alice", "volume-creator");
    var _ =
        users.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder()
                .setUser("alice")
                .setRole("unowned-storage")
                .build());
    var _ = users.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static void add(AuthGrpc.AuthBlockingStub users, String name, String role) {
    var _ = users.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
    var _ =
        users.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role).build());
  }

  /** A new password, the same as the old one, ends what the user was given for it. */
  private static void endTokens(AuthGrpc.AuthBlockingStub users) {
    var _ =
        users.userChangePassword(
            AuthUserChangePasswordRequest.newBuilder()
                .setName("alice")
                .setPassword("alice")
                .build());
  }
}

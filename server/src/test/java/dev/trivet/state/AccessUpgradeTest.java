package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.common.StorageRoles;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthUserDeleteRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.etcd.AuthUserRevokeRoleRequest;
import dev.trivet.proto.log.AddUser;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.HashedPassword;
import dev.trivet.proto.log.IssueToken;
import dev.trivet.proto.log.Principal;
import dev.trivet.proto.log.TokenRecord;
import dev.trivet.proto.log.UndeleteVolume;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.state.auth.AccessKeyTable;
import dev.trivet.state.auth.AuthQueries;
import dev.trivet.state.auth.AuthTokens;
import dev.trivet.state.cluster.FeatureLevel;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What feature level 10 does with the users, tokens, keys and owners of level 9. */
final class AccessUpgradeTest {
  private static final String SECRET = "abcdefghijklmnop";
  private static final String DENIED = "PERMISSION_DENIED";
  private static final HashedPassword PASSWORD =
      HashedPassword.newBuilder().setHash(ByteString.copyFromUtf8("hash")).build();

  private final ObjectMachine machine;

  AccessUpgradeTest(@TempDir Path directory) {
    machine = new ObjectMachine(directory);
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_6).toBuilder());
    machine.accept(createVolume("unowned"));
    addUser("root");
    addUser("old");
    machine.accept(
        Command.newBuilder()
            .setGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root")));
    machine.accept(
        Command.newBuilder()
            .setCreateAccessKey(
                AccessKeyRecord.newBuilder()
                    .setId("key")
                    .setSettings(CreateAccessKeyRequest.newBuilder().setUser("old"))));
  }

  @AfterEach
  void close() {
    machine.close();
  }

  @Test
  void anOlderUserKeepsItsRightsAsRolesThatCanBeRevoked() {
    enable();
    finalizeUpgrade();
    addUser("new");

    assertThat(rolesOf("old")).isEqualTo(StorageRoles.ALL);
    assertThat(rolesOf("new")).isEmpty();
    assertThat(keyObstacle()).isEmpty();
    for (Command.Builder command :
        List.of(createVolume("another"), createBucket(), setQuota("unowned", 1 << 20))) {
      assertThat(errorAs("new", command)).isEqualTo(DENIED);
      assertThat(errorAs("old", command)).isEmpty();
    }
    revoke(StorageRoles.VOLUME_CREATOR);
    assertThat(errorAs("old", createVolume("third"))).isEqualTo(DENIED);
    assertThat(errorAs("old", setQuota("unowned", 0))).isEqualTo(DENIED);
    assertThat(errorAs("old", setQuota("unowned", 2 << 20))).isEqualTo(DENIED);
    assertThat(errorAs("old", setQuota("unowned", 1 << 19))).isEmpty();
  }

  @Test
  void enablingAuthenticationAfterTheUpgradeClosesOlderDataAndKeys() {
    finalizeUpgrade();
    assertThat(keyObstacle()).isEmpty();

    enable();

    assertThat(errorAs("old", setQuota("unowned", 1 << 20))).isEqualTo(DENIED);
    assertThat(rolesOf("old"))
        .containsExactly(StorageRoles.BUCKET_CREATOR, StorageRoles.VOLUME_CREATOR);
    assertThat(keyObstacle()).contains("access-key confirm key");
  }

  @Test
  void aStoredTokenBecomesItsHash() {
    enable();
    machine.accept(
        Command.newBuilder()
            .setIssueToken(IssueToken.newBuilder().setUser("old").setSecret(SECRET)));

    finalizeUpgrade();

    TokenRecord token = machine.read(rows -> Objects.requireNonNull(AuthTokens.find(rows, 1)));
    assertThat(token.toString()).doesNotContain(SECRET);
    assertThat(AuthTokens.hashOf(token)).isEqualTo(AuthTokens.hash(SECRET));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aUserInheritsNothingFromAFormerOneOfItsName(boolean isDeletedBeforeTheUpgrade) {
    enable();
    Command.Builder trash =
        Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setName("trashed"));
    for (Command.Builder command :
        List.of(createVolume("own"), createVolume("trashed"), trash, createBucket())) {
      assertThat(errorAs("old", command)).isEmpty();
    }

    if (!isDeletedBeforeTheUpgrade) {
      finalizeUpgrade();
    }
    assertThat(
            errorAs(
                "root",
                Command.newBuilder()
                    .setDeleteUser(AuthUserDeleteRequest.newBuilder().setName("old"))))
        .isEmpty();
    finalizeUpgrade();
    addUser("old");

    assertThat(machine.bucket().getOwner()).isEqualTo("root");
    assertThat(errorAs("old", setQuota("own", 1 << 20))).isEqualTo(DENIED);
    assertThat(
            errorAs(
                "old",
                Command.newBuilder()
                    .setUndeleteVolume(UndeleteVolume.newBuilder().setName("trashed"))))
        .isEqualTo(DENIED);
  }

  private void finalizeUpgrade() {
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_7).toBuilder());
  }

  private void enable() {
    machine.accept(Command.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
  }

  private void addUser(String name) {
    assertThat(
            errorAs(
                "root",
                Command.newBuilder()
                    .setAddUser(AddUser.newBuilder().setName(name).setPassword(PASSWORD))))
        .isEmpty();
  }

  private void revoke(String role) {
    assertThat(
            errorAs(
                "root",
                Command.newBuilder()
                    .setRevokeRole(
                        AuthUserRevokeRoleRequest.newBuilder().setName("old").setRole(role))))
        .isEmpty();
  }

  private List<String> rolesOf(String user) {
    return machine.read(rows -> AuthQueries.rolesOf(rows, user));
  }

  private String keyObstacle() {
    return machine.read(rows ->
        Objects.toString(
            AccessKeyTable.obstacle(rows, AccessKeyTable.all(rows).getFirst(), machine.millis),
            ""));
  }

  private String errorAs(String user, Command.Builder command) {
    return ObjectMachine.error(
        machine.apply(command.setAskedBy(Principal.newBuilder().setUser(user))));
  }

  private static Command.Builder createVolume(String name) {
    return Command.newBuilder().setCreateVolume(CreateVolume.newBuilder().setName(name));
  }

  private static Command.Builder createBucket() {
    return Command.newBuilder().setObject(ObjectMachine.createBucket(false));
  }

  private static Command.Builder setQuota(String volume, long bytes) {
    return Command.newBuilder()
        .setUpdateVolume(UpdateVolume.newBuilder().setName(volume).setQuotaBytes(bytes));
  }
}

package dev.trivet.api.auth;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.api.ApiNode;
import dev.trivet.api.accesskeys.SecretKeys;
import dev.trivet.api.accesskeys.StoredCredentials;
import dev.trivet.api.s3.auth.Credential;
import dev.trivet.api.s3.auth.Identity;
import dev.trivet.api.s3.policy.KeyScope;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeysGrpc;
import dev.trivet.proto.accesskeys.AccessKeysGrpc.AccessKeysBlockingStub;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.accesskeys.DeleteAccessKeyRequest;
import dev.trivet.proto.accesskeys.ImportAccessKeyRequest;
import dev.trivet.proto.accesskeys.ListAccessKeysRequest;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthUserDeleteRequest;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Who may manage access keys, and how long a key lives. */
@Timeout(120)
@ExtendWith(GuardedCluster.Shared.class)
@Tag("system")
final class AccessKeysTest {
  private final GuardedCluster cluster;
  private final AccessKeysBlockingStub root;

  AccessKeysTest(GuardedCluster cluster) {
    this.cluster = cluster;
    this.root = AccessKeysGrpc.newBlockingStub(cluster.root);
  }

  @Test
  void aNewKeyIsKnownAtEveryNodeAndItsSecretIsNeverListed() {
    cluster.addUser("key owner");

    AccessKey key = root.create(of("key owner").setReadOnly(true).setBucketPrefix("logs-").build());

    Identity identity =
        new Identity(
            "key owner", key.getAccessKeyId(), new KeyScope(true, "logs-", "", true, true));
    for (ApiNode node : cluster.nodes.nodes) {
      assertThat(find(node, key)).isEqualTo(new Credential(identity, key.getSecretAccessKey()));
    }
    assertThat(list(root, "key owner"))
        .containsExactly(key.toBuilder().clearSecretAccessKey().build());
  }

  @Test
  void usersManageOnlyTheirOwnKeys() {
    cluster.addUser("key self");
    AccessKeysBlockingStub user =
        AccessKeysGrpc.newBlockingStub(GuardedCluster.as(cluster.nodes.follower(0), "key self"));
    AccessKeysBlockingStub anonymous =
        AccessKeysGrpc.newBlockingStub(cluster.nodes.leader().channel);
    AccessKey roots = root.create(of("root").build());
    AccessKey own = user.create(of("key self").build());

    AdvisoriesTest.assertDenied(() -> user.create(of("root").build()));
    AdvisoriesTest.assertDenied(() -> user.delete(deletion(roots)));
    AdvisoriesTest.assertDenied(() -> list(user, "root"));
    assertThatThrownBy(() -> list(anonymous, "")).hasMessageContaining("user name is empty");
    assertThat(list(user, ""))
        .extracting(AccessKey::getAccessKeyId)
        .containsExactly(own.getAccessKeyId());
    assertThat(list(root, "")).extracting(AccessKey::getUser).contains("root", "key self");

    var _ = user.delete(deletion(own));
    assertThatThrownBy(() -> user.delete(deletion(own))).hasMessageContaining("no such access key");
  }

  @Test
  void onlyRootImportsAKey() {
    cluster.addUser("key mover");
    AccessKeysBlockingStub user =
        AccessKeysGrpc.newBlockingStub(GuardedCluster.as(cluster.nodes.follower(0), "key mover"));
    ImportAccessKeyRequest request =
        ImportAccessKeyRequest.newBuilder()
            .setSettings(of("key mover"))
            .setAccessKeyId("mover")
            .setSecretAccessKey("an old secret")
            .build();

    AdvisoriesTest.assertDenied(() -> user.import_(request));
    AccessKey key = root.import_(request);

    assertThat(key.getSecretAccessKey()).isEmpty();
    for (ApiNode node : cluster.nodes.nodes) {
      assertThat(requireNonNull(find(node, key)).secret()).isEqualTo("an old secret");
    }
  }

  @Test
  void aKeyIsDeletedWithItsUser() {
    cluster.addUser("key leaver");
    AccessKey key = root.create(of("key leaver").build());
    AccessKey other = root.create(of("root").build());

    var _ =
        AuthGrpc.newBlockingStub(cluster.root)
            .userDelete(AuthUserDeleteRequest.newBuilder().setName("key leaver").build());

    assertThat(list(root, ""))
        .extracting(AccessKey::getAccessKeyId)
        .contains(other.getAccessKeyId())
        .doesNotContain(key.getAccessKeyId());
    assertThatThrownBy(() -> root.create(of("key leaver").build()))
        .hasMessageContaining("user name not found");
  }

  @Test
  void rejectsInvalidSettingsAndTooManyKeys() {
    cluster.addUser("key hoarder");
    IntStream.range(0, 100)
        .parallel()
        .forEach(
            _ -> assertThat(root.create(of("key hoarder").build()).getAccessKeyId()).hasSize(20));

    assertThatThrownBy(() -> root.create(of("key hoarder").build()))
        .hasMessageContaining("at most 100");
    assertThatThrownBy(() -> root.create(of("").build())).hasMessageContaining("needs a user");
    assertThatThrownBy(() -> root.create(of("root").setBucketPrefix("logs/*").build()))
        .hasMessageContaining("start of a bucket name");
  }

  private static @Nullable Credential find(ApiNode node, AccessKey key) {
    SecretKeys secretKeys = new SecretKeys(ClusterSecret.NONE, new SecureRandom());
    return new StoredCredentials(node.replica, node.store, secretKeys, InstantSource.system())
        .find(key.getAccessKeyId());
  }

  private static CreateAccessKeyRequest.Builder of(String user) {
    return CreateAccessKeyRequest.newBuilder().setUser(user);
  }

  private static DeleteAccessKeyRequest deletion(AccessKey key) {
    return DeleteAccessKeyRequest.newBuilder().setAccessKeyId(key.getAccessKeyId()).build();
  }

  private static List<AccessKey> list(AccessKeysBlockingStub caller, String user) {
    return caller.list(ListAccessKeysRequest.newBuilder().setUser(user).build()).getKeysList();
  }
}

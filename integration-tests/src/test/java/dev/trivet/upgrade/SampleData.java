package dev.trivet.upgrade;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.trivet.upgrade.VolumeSession.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.client.Keys;
import dev.trivet.client.Query;
import dev.trivet.client.TrivetClient;
import dev.trivet.common.StorageRoles;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthRoleAddRequest;
import dev.trivet.proto.etcd.AuthRoleGetRequest;
import dev.trivet.proto.etcd.AuthRoleGrantPermissionRequest;
import dev.trivet.proto.etcd.AuthUserAddRequest;
import dev.trivet.proto.etcd.AuthUserGetRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.etcd.AuthUserListRequest;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.Permission;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.files.Attributes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Keys, a lease, users, roles, blobs and a volume. The fixture holds what {@link #write} wrote, so
 * the values here must not change.
 */
final class SampleData {
  static final String BUCKET = "sample";
  static final String VOLUME = "sample";
  static final long QUOTA = 64 << 20;
  static final int INLINE_BYTES = 1_000;
  static final int EXTENT_BYTES = 200_000;

  private static final int KEYS = 20;
  private static final int HOLE_BYTES = 10_000;
  private static final long LEASE_SECONDS = Duration.ofDays(36_500).toSeconds();
  private static final long SESSION = 7001;

  private SampleData() {}

  static TrivetClient root(List<String> endpoints) {
    return connect(endpoints, "root", "root-password");
  }

  static TrivetClient alice(List<String> endpoints) {
    return connect(endpoints, "alice", "alice-password");
  }

  /** Content that differs by name and by position, and compresses well. */
  static ByteString content(String name, int size) {
    StringBuilder text = new StringBuilder();
    while (text.length() < size) {
      text.append(name).append('@').append(text.length()).append(".".repeat(500));
    }
    return copyFromUtf8(text.substring(0, size));
  }

  /** Fills an empty cluster and enables authentication. */
  static void write(List<String> endpoints) throws IOException {
    try (TrivetClient root = root(endpoints)) {
      writeUsers(root);
      writeKeys(root);
      root.blobs().createBucket(BUCKET);
      putBlob(root, BUCKET, "empty", 0);
      putBlob(root, BUCKET, "inline", INLINE_BYTES);
      putBlob(root, BUCKET, "path/extent", EXTENT_BYTES);
      putBlob(root, BUCKET, "deleted", EXTENT_BYTES);
      root.blobs().delete(BUCKET, "deleted");
      writeVolume(root);
    }
  }

  /** Reads back everything that {@link #write} wrote to a cluster of version 0.1.0. */
  static void verify(List<String> endpoints) throws IOException {
    verifyAsRoot(endpoints);
    // That version's storage has no owner, so it stays open to its users.
    try (TrivetClient alice = alice(endpoints)) {
      verifyBlobs(alice);
      verifyVolume(alice);
    }
  }

  /** Reads back everything that {@link #write} wrote, whoever owns the storage. */
  static void verifyAsRoot(List<String> endpoints) throws IOException {
    try (TrivetClient root = root(endpoints);
        TrivetClient alice = alice(endpoints)) {
      verifyUsers(root, alice);
      verifyKeys(root);
      verifyBlobs(root);
      verifyVolume(root);
    }
  }

  static void putBlob(TrivetClient client, String bucket, String key, int size) throws IOException {
    PutBlobHeader header =
        PutBlobHeader.newBuilder()
            .setBucket(bucket)
            .setKey(key)
            .setContentType("text/plain")
            .putMetadata("name", key)
            .build();
    var _ = client.blobs().put(header, content(key, size).newInput());
  }

  static Manifest verifyBlob(TrivetClient client, String bucket, String key, int size)
      throws IOException {
    ByteString.Output bytes = ByteString.newOutput();
    Manifest manifest = client.blobs().get(bucket, key, bytes);
    assertThat(bytes.toByteString()).as("blob %s", key).isEqualTo(content(key, size));
    assertThat(manifest.getContentType()).isEqualTo("text/plain");
    assertThat(manifest.getMetadataMap()).isEqualTo(Map.of("name", key));
    return manifest;
  }

  private static TrivetClient connect(List<String> endpoints, String user, String password) {
    return TrivetClient.builder(endpoints)
        .user(user, password)
        .deadline(Duration.ofSeconds(30))
        .connect();
  }

  private static Permission appPermission() {
    return Permission.newBuilder()
        .setPermType(Permission.Type.READWRITE)
        .setKey(copyFromUtf8("app/"))
        .setRangeEnd(copyFromUtf8("app0"))
        .build();
  }

  private static void writeUsers(TrivetClient root) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(root.channel());
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("app").build());
    var _ =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName("app")
                .setPerm(appPermission())
                .build());
    addUser(auth, "root", "root");
    addUser(auth, "alice", "app");
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static void addUser(AuthGrpc.AuthBlockingStub auth, String name, String role) {
    var _ =
        auth.userAdd(
            AuthUserAddRequest.newBuilder().setName(name).setPassword(name + "-password").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role).build());
  }

  private static void verifyUsers(TrivetClient root, TrivetClient alice) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(root.channel());
    assertThat(auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersList())
        .containsExactly("alice", "root");
    assertThat(
            auth.userGet(AuthUserGetRequest.newBuilder().setName("alice").build()).getRolesList())
        .filteredOn(role -> !StorageRoles.ALL.contains(role))
        .containsExactly("app");
    assertThat(auth.roleGet(AuthRoleGetRequest.newBuilder().setRole("app").build()).getPermList())
        .containsExactly(appPermission());
    assertThat(alice.keys().get(copyFromUtf8("app/0"))).isPresent();
    assertThatThrownBy(() -> alice.keys().get(copyFromUtf8("changed")))
        .isInstanceOfSatisfying(
            TrivetException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.PERMISSION_DENIED));
  }

  private static void writeKeys(TrivetClient root) {
    Keys keys = root.keys();
    for (int i = 0; i < KEYS; i++) {
      var _ = keys.put(copyFromUtf8("app/" + i), content("app/" + i, 100));
    }
    var _ = keys.put(copyFromUtf8("changed"), copyFromUtf8("first"));
    var _ = keys.put(copyFromUtf8("changed"), copyFromUtf8("second"));
    var _ = keys.put(copyFromUtf8("app/deleted"), copyFromUtf8("value"));
    var _ = keys.delete(copyFromUtf8("app/deleted"));
    long lease = root.leases().grant(LEASE_SECONDS).getID();
    var _ =
        keys.put(PutRequest.newBuilder().setKey(copyFromUtf8("leased")).setLease(lease).build());
  }

  private static void verifyKeys(TrivetClient root) {
    Keys keys = root.keys();
    assertThat(keys.prefix(copyFromUtf8("app/"), 100).getKvsList())
        .hasSize(KEYS)
        .allSatisfy(
            row -> assertThat(row.getValue()).isEqualTo(content(row.getKey().toStringUtf8(), 100)));
    KeyValue changed = keys.get(copyFromUtf8("changed")).orElseThrow();
    assertThat(changed.getValue().toStringUtf8()).isEqualTo("second");
    Query earlier = Query.key(changed.getKey()).revision(changed.getCreateRevision());
    assertThat(keys.range(earlier).getKvs(0).getValue().toStringUtf8()).isEqualTo("first");
    long lease = keys.get(copyFromUtf8("leased")).orElseThrow().getLease();
    assertThat(root.leases().timeToLive(lease, true).getKeysList())
        .containsExactly(copyFromUtf8("leased"));
  }

  private static void verifyBlobs(TrivetClient client) throws IOException {
    List<String> listed = new ArrayList<>();
    client.blobs().forEach(BUCKET, "", blob -> listed.add(blob.getKey()));
    assertThat(listed).containsExactly("empty", "inline", "path/extent");
    var _ = verifyBlob(client, BUCKET, "empty", 0);
    assertThat(verifyBlob(client, BUCKET, "inline", INLINE_BYTES).getIsInline()).isTrue();
    assertThat(verifyBlob(client, BUCKET, "path/extent", EXTENT_BYTES).getExtentsList())
        .isNotEmpty();
  }

  private static void writeVolume(TrivetClient root) {
    var _ = root.volumes().create(VOLUME, QUOTA, false);
    try (VolumeSession files = new VolumeSession(root, VOLUME, SESSION)) {
      long small = files.create(ROOT, "small", VolumeSession.FILE);
      files.write(small, 0, content("small", INLINE_BYTES));
      files.symlink(ROOT, "symlink", "directory/large");
      long directory = files.create(ROOT, "directory", VolumeSession.DIRECTORY);
      files.link(small, directory, "link");
      long large = files.create(directory, "large", VolumeSession.FILE);
      files.write(large, HOLE_BYTES, content("large", EXTENT_BYTES));
      files.write(large, HOLE_BYTES, content("overwritten", INLINE_BYTES));
    }
  }

  private static void verifyVolume(TrivetClient client) {
    assertThat(client.volumes().get(VOLUME).getQuotaBytes()).isEqualTo(QUOTA);
    try (VolumeSession files = new VolumeSession(client, VOLUME, SESSION)) {
      assertThat(files.list(ROOT)).containsOnlyKeys("directory", "small", "symlink");
      assertThat(files.read(ROOT, "small")).isEqualTo(content("small", INLINE_BYTES));
      assertThat(files.lookup(ROOT, "symlink").getSymlinkTarget().toStringUtf8())
          .isEqualTo("directory/large");
      Attributes small = files.lookup(ROOT, "small");
      assertThat(List.of(small.getMode(), small.getUid(), small.getGid(), small.getLinks()))
          .containsExactly(VolumeSession.FILE, 1000, 100, 2);
      long directory = files.lookup(ROOT, "directory").getInode();
      assertThat(files.list(directory)).containsOnlyKeys("large", "link");
      assertThat(files.lookup(directory, "link")).isEqualTo(small);
      assertThat(files.read(directory, "large"))
          .isEqualTo(
              ByteString.copyFrom(new byte[HOLE_BYTES])
                  .concat(content("overwritten", INLINE_BYTES))
                  .concat(content("large", EXTENT_BYTES).substring(INLINE_BYTES)));
    }
  }
}

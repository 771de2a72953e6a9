package dev.trivet.api.s3;

import static dev.trivet.api.s3.NodeCalls.call;
import static dev.trivet.api.s3.NodeCalls.next;
import static dev.trivet.api.s3.S3Node.errorOf;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.TestUsers;
import dev.trivet.api.monitor.MonitoredNode;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeysGrpc;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.accesskeys.ListAccessKeysRequest;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.ListBucketsRequest;
import dev.trivet.proto.api.ObjectsGrpc;
import dev.trivet.proto.api.StorageAccessGrpc;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.ElectionGrpc;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.transfers.TransfersGrpc;
import dev.trivet.proto.webhooks.WebhooksGrpc;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

/** A right ends with its reason, in every API. */
@Timeout(240)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class EndOfRightsTest {
  private static final String DENIED = "403 AccessDenied";
  private static final String RECONNECT =
      "UNAVAILABLE the login or the permissions of a watch have changed";

  private final Path directory;
  private final S3Node node;
  private final NodeCalls calls;
  private final Channel root;
  private final S3Client rootS3;
  private final AccessKey earlyKey;
  private final BlockingQueue<String> earlyWatch;

  EndOfRightsTest(@TempDir Path directory) throws Exception {
    this.directory = directory;
    node = new S3Node(directory);
    calls = new NodeCalls(node);
    succeed(node.grpc(), BlobsGrpc.getCreateBucketMethod(), "bucket: 'early'");
    succeed(node.grpc(), VolumesGrpc.getCreateVolumeMethod(), "name: 'early'");
    earlyKey =
        AccessKeysGrpc.newBlockingStub(node.grpc())
            .create(CreateAccessKeyRequest.newBuilder().setUser("root").build());
    earlyWatch = watch(node.grpc(), "early");
    root = node.enableAuthentication("alice");
    rootS3 = node.clientOf(root, "root");
  }

  @AfterAll
  void stop() {
    calls.close();
    node.close();
  }

  @Test
  void whatWasMadeBeforeAuthenticationIsClosedByIt() {
    Channel alice = TestUsers.as(node.grpc(), "alice");
    S3Client early = node.clientOf(earlyKey);

    assertThat(next(earlyWatch)).startsWith(RECONNECT);
    assertThat(call(alice, VolumesGrpc.getGetVolumeMethod(), "name: 'early'"))
        .contains("permission denied");
    assertThat(errorOf(() -> node.client().listObjects(list -> list.bucket("early"))))
        .isEqualTo(DENIED);
    assertThat(errorOf(early::listBuckets)).isEqualTo(DENIED);
    succeed(
        root,
        AccessKeysGrpc.getConfirmMethod(),
        "access_key_id: '%s'".formatted(earlyKey.getAccessKeyId()));
    assertThat(early.listBuckets().buckets()).isNotEmpty();
  }

  @Test
  void aWatchAndAnObserverSeeNothingAfterTheirReasonHasEnded() {
    Map<String, Consumer<String>> endings =
        Map.of(
            "revoked",
                _ ->
                    succeed(
                        root,
                        AuthGrpc.getUserRevokeRoleMethod(),
                        "name: 'revoked' role: 'revoked'"),
            "deleted", _ -> succeed(root, AuthGrpc.getUserDeleteMethod(), "name: 'deleted'"),
            "changed",
                _ ->
                    succeed(
                        root,
                        AuthGrpc.getUserChangePasswordMethod(),
                        "name: 'changed' password: 'other'"),
            "logged-out",
                cookie ->
                    assertThat(calls.http("POST", "/ui/logout", cookie, ""))
                        .startsWith(NodeCalls.OK));
    BlockingQueue<String> unrelated = watch(root, "unrelated");

    endings.forEach((user, ending) -> {
      String cookie = addReader(user);
      Channel channel = calls.withToken(NodeCalls.tokenIn(cookie));
      String put = "key: '" + user + "/1' value: 'v'";
      succeed(root, KVGrpc.getPutMethod(), put);
      BlockingQueue<String> watch = watch(channel, user + "/1");
      BlockingQueue<String> observer =
          NodeCalls.open(
              channel,
              ElectionGrpc.getObserveMethod(),
              NodeCalls.request(ElectionGrpc.getObserveMethod(), "name: '" + user + "'"));
      assertThat(next(observer)).startsWith(NodeCalls.OK);

      ending.accept(cookie);
      succeed(root, KVGrpc.getPutMethod(), put);

      assertThat(next(watch)).as(user).startsWith(RECONNECT);
      assertThat(next(observer)).as(user).startsWith("PERMISSION_DENIED");
      assertThat(
              calls.http(
                  "POST",
                  "/ui/api/KV/Range",
                  cookie,
                  "{\"key\":\"%s\"}"
                      .formatted(
                          Base64.getEncoder().encodeToString((user + "/1").getBytes(UTF_8)))))
          .as(user)
          .matches("40[13] .*");
    });

    succeed(root, KVGrpc.getPutMethod(), "key: 'unrelated'");
    assertThat(next(unrelated)).startsWith(NodeCalls.OK).contains("events");
  }

  @Test
  void noFileOfTheNodeHoldsAToken() throws IOException {
    String token = TestUsers.token(node.grpc(), "alice");

    try (Stream<Path> files = Files.walk(directory)) {
      List<String> contents =
          files.filter(Files::isRegularFile).map(EndOfRightsTest::contentOf).toList();
      assertThat(contents.stream().filter(content -> content.contains("alice")).count())
          .isPositive();
      assertThat(
              contents.stream()
                  .filter(content -> content.contains(token.substring(0, token.indexOf('.'))))
                  .count())
          .isZero();
    }
  }

  @Test
  void aDenyBindsTrivetsOwnApiAndTheConsole() {
    String bucket = node.newBucket();
    node.client()
        .putObject(put -> put.bucket(bucket).key("closed/a"), RequestBody.fromString("text"));
    node.client().putObject(put -> put.bucket(bucket).key("open"), RequestBody.fromString("text"));
    String uploadId =
        node.client()
            .createMultipartUpload(create -> create.bucket(bucket).key("closed/a"))
            .uploadId();
    node.setPolicy(
        bucket,
        """
        {"Effect": "Deny", "Principal": "alice", "Action": "s3:*", "Resource": ["ARN", "ARN/closed/*"],
         "Condition": {"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}}}
        """);
    String cookie = calls.logIn("alice");
    Channel alice = calls.withToken(NodeCalls.tokenIn(cookie));
    Map<MethodDescriptor<?, ?>, String> requests =
        Map.ofEntries(
            Map.entry(BlobsGrpc.getGetBlobMethod(), "OBJECT"),
            Map.entry(BlobsGrpc.getHeadBlobMethod(), "OBJECT"),
            Map.entry(BlobsGrpc.getPutBlobMethod(), "header { OBJECT }"),
            Map.entry(BlobsGrpc.getDeleteBlobMethod(), "OBJECT"),
            Map.entry(BlobsGrpc.getListBlobsMethod(), "BUCKET"),
            Map.entry(BlobsGrpc.getDeleteBucketMethod(), "BUCKET"),
            Map.entry(ObjectsGrpc.getHeadMethod(), "OBJECT"),
            Map.entry(ObjectsGrpc.getListObjectsMethod(), "BUCKET"),
            Map.entry(ObjectsGrpc.getListVersionsMethod(), "BUCKET"),
            Map.entry(ObjectsGrpc.getListUploadsMethod(), "BUCKET"),
            Map.entry(ObjectsGrpc.getListPartsMethod(), "upload { UPLOAD }"),
            Map.entry(ObjectsGrpc.getUpdateBucketMethod(), "BUCKET versioning: ENABLED"),
            Map.entry(ObjectsGrpc.getCopyMethod(), "BUCKET key: 'copy' source { OBJECT }"),
            Map.entry(ObjectsGrpc.getCopyPartMethod(), "source { OBJECT }"),
            Map.entry(ObjectsGrpc.getDeleteMethod(), "BUCKET objects { key: 'closed/a' }"),
            Map.entry(ObjectsGrpc.getCreateUploadMethod(), "OBJECT"),
            Map.entry(ObjectsGrpc.getCompleteUploadMethod(), "upload { UPLOAD }"),
            Map.entry(ObjectsGrpc.getAbortUploadMethod(), "UPLOAD"),
            Map.entry(ObjectsGrpc.getTransactMethod(), "operations { delete { OBJECT } }"),
            Map.entry(TransfersGrpc.getApplyMethod(), "complete_upload { upload { UPLOAD } }"),
            Map.entry(TransfersGrpc.getUpdateObjectMethod(), "object { OBJECT } tags {}"),
            Map.entry(WebhooksGrpc.getGetEventRulesMethod(), "BUCKET"),
            Map.entry(WebhooksGrpc.getSetEventRulesMethod(), "BUCKET"));

    requests.forEach((method, text) -> {
      String request =
          text.replace("UPLOAD", "OBJECT upload_id: '" + uploadId + "'")
              .replace("OBJECT", "BUCKET key: 'closed/a'")
              .replace("BUCKET", "bucket: '" + bucket + "'");
      assertThat(call(alice, method, request))
          .as(method.getFullMethodName())
          .contains("the policy of bucket " + bucket + " denies");
    });

    assertThat(calls.http("GET", "/ui/download/object?key=closed/a&bucket=" + bucket, cookie, ""))
        .startsWith("403");
    assertThat(calls.http("GET", "/ui/download/object?key=open&bucket=" + bucket, cookie, ""))
        .isEqualTo("OK text");
    succeed(root, BlobsGrpc.getHeadBlobMethod(), "key: 'closed/a' bucket: '" + bucket + "'");
  }

  @Test
  void aKeyForOneBucketShowsItsUseAndEndsWithItsTimeOrItsBucket() {
    rootS3.createBucket(create -> create.bucket("site"));
    AccessKey key =
        createKey(
            CreateAccessKeyRequest.newBuilder().setBucket("site").setLifetimeMillis(3_600_000));
    S3Client expiring =
        node.clientOf(
            createKey(CreateAccessKeyRequest.newBuilder().setBucket("site").setLifetimeMillis(1)));
    S3Client site = node.clientOf(key);
    assertThat(key.getExpiresMillis() - key.getCreatedMillis()).isEqualTo(3_600_000);
    assertThat(lastUseOf(key)).isZero();

    site.headBucket(head -> head.bucket("site"));
    await().until(() -> lastUseOf(key) > 0);
    long index = node.store().applied().index();
    for (int i = 0; i < 20; i++) {
      site.headBucket(head -> head.bucket("site"));
    }

    assertThat(node.store().applied().index() - index).as("commits for 20 requests").isLessThan(10);
    await().untilAsserted(() -> assertThat(errorOf(expiring::listBuckets)).isEqualTo(DENIED));
    assertThat(
            BlobsGrpc.newBlockingStub(root)
                .listBuckets(ListBucketsRequest.newBuilder().setBucket("site").build())
                .getBuckets(0)
                .getUsersList())
        .extracting(user -> user.getWho() + ": " + user.getAccess())
        .contains("user root: full", "key " + key.getAccessKeyId() + ": read-write")
        .doesNotContain("user alice: full");
    rootS3.deleteBucket(delete -> delete.bucket("site"));
    rootS3.createBucket(create -> create.bucket("site"));
    assertThat(errorOf(site::listBuckets)).isEqualTo("403 InvalidAccessKeyId");
    assertThat(call(root, AccessKeysGrpc.getCreateMethod(), "bucket: 'sitte'"))
        .contains("no bucket 'sitte'");
  }

  @Test
  void aWriterPlacesALegalHoldButLiftsItOnlyIfAPolicyAllowsThat() {
    rootS3.createBucket(create -> create.bucket("held").objectLockEnabledForBucket(true));
    rootS3.putObject(put -> put.bucket("held").key("k"), RequestBody.fromString("evidence"));
    var _ = addReader("writer");
    succeed(
        root,
        StorageAccessGrpc.getGrantMethod(),
        "role: 'writer' permission { kind: BUCKET name: 'held' is_writable: true }");
    S3Client writer = node.clientOf(root, "writer");
    S3Client application =
        node.clientOf(createKey(CreateAccessKeyRequest.newBuilder().setBucket("held")));

    setHold(writer, "ON");

    assertThat(errorOf(() -> setHold(writer, "OFF"))).isEqualTo(DENIED);
    assertThat(errorOf(() -> setHold(application, "OFF"))).isEqualTo(DENIED);
    assertThat(
            call(
                TestUsers.as(node.grpc(), "writer"),
                TransfersGrpc.getUpdateObjectMethod(),
                "object { bucket: 'held' key: 'k' } legal_hold: false"))
        .contains("may not lift a legal hold");
    assertThat(holdStatus()).isEqualTo("ON");
    rootS3.putBucketPolicy(put ->
        put.bucket("held")
            .policy(
                """
                {"Statement": [{"Effect": "Allow", "Principal": {"AWS": "writer"},
                  "Action": "s3:PutObjectLegalHold", "Resource": "arn:aws:s3:::held/*"}]}\
                """));
    setHold(writer, "OFF");
    assertThat(holdStatus()).isEqualTo("OFF");
  }

  @Test
  void aKeyForOneBucketDestroysNoVersionAndSetsNoRetentionWithoutItsOption() {
    rootS3.createBucket(create -> create.bucket("kept").objectLockEnabledForBucket(true));
    CreateAccessKeyRequest plain = CreateAccessKeyRequest.newBuilder().setBucket("kept").build();
    S3Client application = node.clientOf(createKey(plain.toBuilder()));
    S3Client deleting = node.clientOf(createKey(plain.toBuilder().setMayDeleteVersions(true)));
    S3Client locking = node.clientOf(createKey(plain.toBuilder().setMaySetRetention(true)));
    String version =
        application.putObject(put -> put.bucket("kept").key("k"), RequestBody.empty()).versionId();
    application.deleteObject(delete -> delete.bucket("kept").key("k"));
    Consumer<S3Client> destroy =
        s3 -> s3.deleteObject(delete -> delete.bucket("kept").key("k").versionId(version));
    Consumer<S3Client> lock =
        s3 ->
            s3.putObject(
                put ->
                    put.bucket("kept")
                        .key("l")
                        .objectLockMode("COMPLIANCE")
                        .objectLockRetainUntilDate(Instant.now().plusSeconds(600)),
                RequestBody.empty());

    assertThat(List.of(application, locking))
        .allMatch(s3 -> errorOf(() -> destroy.accept(s3)).equals(DENIED));
    assertThat(List.of(application, deleting))
        .allMatch(s3 -> errorOf(() -> lock.accept(s3)).equals(DENIED));
    assertThat(
            application
                .deleteObjects(delete ->
                    delete
                        .bucket("kept")
                        .delete(all ->
                            all.objects(
                                ObjectIdentifier.builder().key("k").versionId(version).build())))
                .errors())
        .hasSize(1);

    destroy.accept(deleting);
    lock.accept(locking);
    assertThat(rootS3.listObjectVersions(list -> list.bucket("kept")).versions())
        .map(each -> each.key())
        .containsExactly("l");
  }

  private static void setHold(S3Client client, String status) {
    client.putObjectLegalHold(
        put -> put.bucket("held").key("k").legalHold(hold -> hold.status(status)));
  }

  private String holdStatus() {
    return rootS3
        .getObjectLegalHold(get -> get.bucket("held").key("k"))
        .legalHold()
        .statusAsString();
  }

  @Test
  void aChangeOfAccessStaysInTheAuditHoweverManyCallsFollow() {
    succeed(root, AuthGrpc.getRoleAddMethod(), "name: 'audited'");

    for (int i = 0; i < 250; i++) {
      var _ =
          call(root, BlobsGrpc.getDeleteBlobMethod(), "bucket: 'early' key: 'object-" + i + "'");
    }

    await()
        .untilAsserted(() ->
            assertThat(MonitoredNode.audit(root)).anyMatch(line -> line.contains("object-249")));
    assertThat(MonitoredNode.audit(root))
        .anyMatch(line -> line.contains("audited"))
        .noneMatch(line -> line.contains("object-0"));
  }

  /** Adds a user who may read the keys below its name, and returns its console's cookie. */
  private String addReader(String user) {
    succeed(
        root, AuthGrpc.getUserAddMethod(), "name: '%1$s' password: 'secret-%1$s'".formatted(user));
    succeed(root, AuthGrpc.getRoleAddMethod(), "name: '%s'".formatted(user));
    succeed(
        root,
        AuthGrpc.getRoleGrantPermissionMethod(),
        "name: '%1$s' perm { key: '%1$s/' range_end: '%1$s0' }".formatted(user));
    TestUsers.grant(root, user, user);
    return calls.logIn(user);
  }

  private static BlockingQueue<String> watch(Channel channel, String key) {
    BlockingQueue<String> outcomes =
        NodeCalls.open(
            channel,
            WatchGrpc.getWatchMethod(),
            NodeCalls.request(WatchGrpc.getWatchMethod(), "create_request { key: '" + key + "' }"));
    assertThat(next(outcomes)).contains("created: true").doesNotContain("canceled");
    return outcomes;
  }

  private AccessKey createKey(CreateAccessKeyRequest.Builder settings) {
    return AccessKeysGrpc.newBlockingStub(root).create(settings.build());
  }

  private long lastUseOf(AccessKey key) {
    return AccessKeysGrpc.newBlockingStub(root)
        .list(ListAccessKeysRequest.getDefaultInstance())
        .getKeysList()
        .stream()
        .filter(each -> each.getAccessKeyId().equals(key.getAccessKeyId()))
        .mapToLong(AccessKey::getLastUsedMillis)
        .sum();
  }

  private static void succeed(Channel channel, MethodDescriptor<?, ?> method, String request) {
    assertThat(call(channel, method, request)).startsWith(NodeCalls.OK);
  }

  private static String contentOf(Path file) {
    try {
      return new String(Files.readAllBytes(file), ISO_8859_1);
    } catch (IOException _) {
      return ""; // The node has deleted it meanwhile.
    }
  }
}

package dev.trivet.api.s3;

import static dev.trivet.api.s3.S3Node.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeysGrpc;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.accesskeys.DeleteAccessKeyRequest;
import io.grpc.Channel;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Bucket;
import software.amazon.awssdk.services.s3.model.DeletedObject;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

/** Users, key restrictions and bucket policies together, with authentication on. */
@Timeout(240)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class S3AuthorizationTest {
  private static final String DENIED = "403 AccessDenied";

  /** HttpURLConnection drops the body of an error that replaces "100 Continue". */
  private static final String UPLOAD_DENIED = "403 ";

  private S3Node node;
  private Channel root;
  private S3Client alice;
  private S3Client bob;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node = new S3Node(directory);
    root = node.enableAuthentication("alice", "bob");
    alice = node.client();
    bob = client(createKey(keyOf("bob")));
  }

  @AfterAll
  void stop() {
    if (node != null) {
      node.close();
    }
  }

  @Test
  void aKeyHasOnlyItsUsersRights() {
    String bucket = bucketWithObject();
    bob.createBucket(b -> b.bucket("of-bob"));

    assertThat(errorOf(() -> read(bob, bucket, "k"))).isEqualTo(DENIED);
    assertThat(errorOf(() -> write(bob, bucket, "k"))).startsWith(UPLOAD_DENIED);
    assertThat(errorOf(() -> copy(bob, bucket, "of-bob"))).isEqualTo(DENIED);
    assertThat(bob.listBuckets().buckets()).extracting(Bucket::name).containsExactly("of-bob");
  }

  @Test
  void aReadOnlyKeyChangesNothingEvenIfThePolicyAllowsIt() {
    String bucket = node.newPublicBucket("s3:*");
    write(alice, bucket, "k");
    S3Client reader = client(createKey(keyOf("alice").setReadOnly(true)));

    assertThat(read(reader, bucket, "k")).isEqualTo("text");
    assertThat(errorOf(() -> write(reader, bucket, "k"))).startsWith(UPLOAD_DENIED);
    for (Runnable change :
        List.<Runnable>of(
            () -> copy(reader, bucket, bucket),
            () -> reader.deleteObject(b -> b.bucket(bucket).key("k")),
            () -> reader.deleteObjectTagging(b -> b.bucket(bucket).key("k")),
            () -> reader.createMultipartUpload(b -> b.bucket(bucket).key("k")),
            () -> reader.createBucket(b -> b.bucket("of-reader")),
            () -> reader.deleteBucketPolicy(b -> b.bucket(bucket)),
            () -> reader.deleteBucketCors(b -> b.bucket(bucket)),
            () -> reader.deleteBucketLifecycle(b -> b.bucket(bucket)),
            () -> reader.deleteBucketTagging(b -> b.bucket(bucket)),
            () -> reader.deleteBucket(b -> b.bucket(bucket)))) {
      assertThat(errorOf(change)).isEqualTo(DENIED);
    }
    assertThat(deleteAll(reader, bucket, "k")).isEmpty();
  }

  @Test
  void aBucketPrefixAlsoBindsListingsAndTheSourceOfACopy() {
    String other = bucketWithObject();
    S3Client logs = client(createKey(keyOf("alice").setBucketPrefix("logs-")));
    logs.createBucket(b -> b.bucket("logs-1"));
    String upload = logs.createMultipartUpload(b -> b.bucket("logs-1").key("k")).uploadId();

    assertThat(logs.listBuckets().buckets()).extracting(Bucket::name).containsExactly("logs-1");
    assertThat(errorOf(() -> logs.createBucket(b -> b.bucket("log-1")))).isEqualTo(DENIED);
    assertThat(errorOf(() -> read(logs, other, "k"))).isEqualTo(DENIED);
    assertThat(errorOf(() -> copy(logs, other, "logs-1"))).isEqualTo(DENIED);
    assertThat(
            errorOf(() ->
                logs.uploadPartCopy(b ->
                    b.sourceBucket(other)
                        .sourceKey("k")
                        .destinationBucket("logs-1")
                        .destinationKey("k")
                        .uploadId(upload)
                        .partNumber(1))))
        .isEqualTo(DENIED);
  }

  @Test
  void aPolicyGrantsExactlyItsActionsAndResources() {
    String bucket = bucketWithObject();
    S3Client anonymous = node.clientOf(AnonymousCredentialsProvider.create());
    node.setPolicy(
        bucket,
        """
        {"Effect": "Allow", "Principal": {"AWS": "bob"}, "Action": "s3:*Object", "Resource": "ARN/copy*"},
        {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "ARN/copy"}
        """);

    write(bob, bucket, "copy");

    assertThat(read(anonymous, bucket, "copy")).isEqualTo("text");
    assertThat(errorOf(() -> write(anonymous, bucket, "copy"))).startsWith(UPLOAD_DENIED);
    assertThat(errorOf(() -> copy(bob, bucket, bucket))).isEqualTo(DENIED);
    assertThat(errorOf(() -> bob.deleteBucketPolicy(b -> b.bucket(bucket)))).isEqualTo(DENIED);
    assertThat(deleteAll(bob, bucket, "copy", "k")).containsExactly("copy");
    assertThat(read(alice, bucket, "k")).isEqualTo("text");
  }

  @Test
  void aDenyBindsTheOwnerWhoCanStillDeleteThePolicy() {
    String bucket = bucketWithObject();
    node.setPolicy(
        bucket,
        """
        {"Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": "*",
         "Condition": {"Bool": {"aws:SecureTransport": false}, "IpAddress": {"aws:SourceIp": "127.0.0.0/8"}}}
        """);

    assertThat(errorOf(() -> read(alice, bucket, "k"))).isEqualTo(DENIED);
    alice.deleteBucketPolicy(b -> b.bucket(bucket));
    assertThat(read(alice, bucket, "k")).isEqualTo("text");
  }

  @Test
  void aDeletedKeyStopsWorkingAtOnce() {
    AccessKey key = createKey(keyOf("alice"));
    String bucket = bucketWithObject();
    S3Client client = client(key);
    assertThat(read(client, bucket, "k")).isEqualTo("text");

    var _ =
        AccessKeysGrpc.newBlockingStub(root)
            .delete(
                DeleteAccessKeyRequest.newBuilder().setAccessKeyId(key.getAccessKeyId()).build());

    assertThat(errorOf(() -> read(client, bucket, "k"))).isEqualTo("403 InvalidAccessKeyId");
  }

  private String bucketWithObject() {
    String bucket = node.newBucket();
    write(alice, bucket, "k");
    return bucket;
  }

  private static void write(S3Client s3, String bucket, String key) {
    s3.putObject(b -> b.bucket(bucket).key(key), RequestBody.fromString("text"));
  }

  private static String read(S3Client s3, String bucket, String key) {
    return s3.getObjectAsBytes(b -> b.bucket(bucket).key(key)).asUtf8String();
  }

  private static void copy(S3Client s3, String from, String to) {
    s3.copyObject(
        b -> b.sourceBucket(from).sourceKey("k").destinationBucket(to).destinationKey("copy"));
  }

  /** Returns the keys that were deleted. */
  private static List<String> deleteAll(S3Client s3, String bucket, String... keys) {
    List<ObjectIdentifier> objects =
        Stream.of(keys).map(key -> ObjectIdentifier.builder().key(key).build()).toList();
    return s3
        .deleteObjects(b -> b.bucket(bucket).delete(d -> d.objects(objects)))
        .deleted()
        .stream()
        .map(DeletedObject::key)
        .toList();
  }

  private static CreateAccessKeyRequest.Builder keyOf(String user) {
    return CreateAccessKeyRequest.newBuilder().setUser(user);
  }

  private AccessKey createKey(CreateAccessKeyRequest.Builder settings) {
    return AccessKeysGrpc.newBlockingStub(root).create(settings.build());
  }

  private S3Client client(AccessKey key) {
    return node.clientOf(key);
  }
}

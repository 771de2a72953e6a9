package dev.trivet.api.s3;

import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.trivet.Ports;
import dev.trivet.api.TestUsers;
import dev.trivet.api.port.PortServices;
import dev.trivet.common.StorageRoles;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeTls;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeysGrpc;
import dev.trivet.proto.accesskeys.ConfirmAccessKeyRequest;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.store.Store;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.S3Configuration;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;

/**
 * A cluster of one node with an S3 port, an access key, and an AWS SDK client that never retries.
 */
final class S3Node implements AutoCloseable {
  static final String DOMAIN = "s3.test";

  private final InProcessCluster cluster;
  private final ManagedChannel channel;
  private final int port;
  private final URI endpoint;
  private final AwsBasicCredentials key;
  private final S3Client client;
  private final AtomicInteger buckets = new AtomicInteger();

  S3Node(Path directory) throws IOException, InterruptedException {
    this(directory, null, InsecureChannelCredentials.create());
  }

  S3Node(Path directory, @Nullable Certificates certificates, ChannelCredentials trust)
      throws IOException, InterruptedException {
    port = Ports.free(1).getFirst();
    String address = "127.0.0.1:" + port;
    cluster =
        new InProcessCluster(
            directory,
            1,
            options ->
                options
                    .with(new NodeTls(certificates, null))
                    .with(new S3Options(address, List.of(DOMAIN))));
    cluster.awaitStart("n1");
    endpoint = URI.create((certificates == null ? "http://" : "https://") + address);
    channel = Grpc.newChannelBuilder(cluster.endpoint(), trust).build();
    AccessKey created =
        AccessKeysGrpc.newBlockingStub(channel)
            .create(CreateAccessKeyRequest.newBuilder().setUser("alice").build());
    key = AwsBasicCredentials.create(created.getAccessKeyId(), created.getSecretAccessKey());
    client = builder().httpClientBuilder(UrlConnectionHttpClient.builder()).build();
  }

  S3ClientBuilder builder() {
    return S3Client.builder()
        .endpointOverride(endpoint)
        .region(Region.US_EAST_1)
        .forcePathStyle(true)
        .credentialsProvider(StaticCredentialsProvider.create(key))
        .overrideConfiguration(config -> config.retryStrategy(AwsRetryStrategy.doNotRetry()));
  }

  S3Client clientOf(AccessKey accessKey) {
    return clientOf(
        StaticCredentialsProvider.create(
            AwsBasicCredentials.create(
                accessKey.getAccessKeyId(), accessKey.getSecretAccessKey())));
  }

  /** This HTTP client holds no resources, so the client needs no closing. */
  S3Client clientOf(AwsCredentialsProvider credentials) {
    return builder()
        .credentialsProvider(credentials)
        .httpClientBuilder(UrlConnectionHttpClient.builder())
        .build();
  }

  /** Creates a key for a user, and returns a client that signs with it. */
  S3Client clientOf(Channel root, String user) {
    return clientOf(
        AccessKeysGrpc.newBlockingStub(root)
            .create(CreateAccessKeyRequest.newBuilder().setUser(user).build()));
  }

  /**
   * Adds root and these users, who may create buckets. Enables authentication, and returns root's
   * channel.
   */
  Channel enableAuthentication(String... users) {
    TestUsers.enableAuthentication(channel, users);
    Channel root = TestUsers.as(channel, "root");
    for (String user : users) {
      TestUsers.grant(root, user, StorageRoles.BUCKET_CREATOR);
    }
    var _ =
        AccessKeysGrpc.newBlockingStub(root)
            .confirm(
                ConfirmAccessKeyRequest.newBuilder().setAccessKeyId(key.accessKeyId()).build());
    return root;
  }

  /** Sets a policy of these statements, in which ARN stands for the bucket's. */
  void setPolicy(String bucket, String statements) {
    String policy =
        "{\"Statement\": [" + statements.replace("ARN", "arn:aws:s3:::" + bucket) + "]}";
    client.putBucketPolicy(request -> request.bucket(bucket).policy(policy));
  }

  S3Presigner presigner() {
    return S3Presigner.builder()
        .endpointOverride(endpoint)
        .region(Region.US_EAST_1)
        .serviceConfiguration(S3Configuration.builder().pathStyleAccessEnabled(true).build())
        .credentialsProvider(StaticCredentialsProvider.create(key))
        .build();
  }

  S3Client client() {
    return client;
  }

  ManagedChannel grpc() {
    return channel;
  }

  PortServices served() {
    return cluster.served("n1");
  }

  Store store() {
    return cluster.store("n1");
  }

  int port() {
    return port;
  }

  String newBucket() {
    String name = "bucket-" + buckets.incrementAndGet();
    client.createBucket(request -> request.bucket(name));
    return name;
  }

  /** Creates a bucket whose policy allows anonymous callers an action, such as {@code s3:*}. */
  String newPublicBucket(String action) {
    String name = newBucket();
    String policy =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*",
          "Action": "%s", "Resource": ["arn:aws:s3:::%s", "arn:aws:s3:::%s/*"]}]}
        """
            .formatted(action, name, name);
    client.putBucketPolicy(request -> request.bucket(name).policy(policy));
    return name;
  }

  /** Returns the status and code with which a call fails, such as "404 NoSuchKey". */
  static String errorOf(Runnable call) {
    S3Exception error = assertThrows(S3Exception.class, call::run);
    return error.statusCode() + " " + error.awsErrorDetails().errorCode();
  }

  static byte[] randomBytes(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }

  @Override
  public void close() {
    client.close();
    channel.shutdownNow();
    cluster.close();
  }
}

package dev.trivet.api.s3;

import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.collect.Lists;
import dev.trivet.Ports;
import dev.trivet.node.Node;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.NodeTls;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeysGrpc;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthUserAddRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.etcd.AuthenticateRequest;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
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

  private final Node node;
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
    List<Integer> free = Ports.free(4);
    List<String> addresses = free.stream().map(each -> "127.0.0.1:" + each).toList();
    InitialMember self =
        new InitialMember(
            "n1",
            new InitialMember.Addresses(addresses.get(0), addresses.get(1), addresses.get(2)));
    NodeOptions options =
        new NodeOptions(
                "n1",
                directory.resolve("n1"),
                self.addresses(),
                "",
                ClusterSecret.NONE,
                List.of(self))
            .with(new NodeTls(certificates, null))
            .with(new S3Options(addresses.get(3), List.of(DOMAIN)));
    node = Node.start(options, _ -> {});
    port = free.get(3);
    endpoint = URI.create((certificates == null ? "http://" : "https://") + addresses.get(3));
    channel = Grpc.newChannelBuilder(addresses.get(2), trust).build();
    Awaitility.await().atMost(Duration.ofSeconds(90)).until(() -> !node.role().isEmpty());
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

  /** Adds root and these users, enables authentication, and returns root's channel. */
  Channel enableAuthentication(String... users) {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
    for (String user : Lists.asList("root", users)) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(user).setPassword("p").build());
    }
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    Metadata token = new Metadata();
    token.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        auth.authenticate(AuthenticateRequest.newBuilder().setName("root").setPassword("p").build())
            .getToken());
    return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(token));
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
    node.close();
  }
}

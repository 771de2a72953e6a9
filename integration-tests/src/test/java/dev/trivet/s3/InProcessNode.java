package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import dev.trivet.Ports;
import dev.trivet.api.s3.S3Options;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.CommandRun;
import dev.trivet.local.TestClients;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeOptions;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.proto.blobs.ObjectTransaction;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * A cluster of one node in this process, with an S3 port, an imported access key and the command
 * line.
 */
final class InProcessNode implements AutoCloseable {
  static final String KEY_ID = "old.app@site";
  static final String SECRET = "an/old+secret=key";

  final String url;
  final TrivetClient client;
  final S3Client s3;

  private final Path directory;
  private final InProcessCluster cluster;

  /** Each directory gives another cluster secret. */
  InProcessNode(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    String address = "127.0.0.1:" + Ports.free(1).getFirst();
    ClusterSecret secret = ClusterSecret.of("the secret of " + directory);
    cluster =
        new InProcessCluster(
            directory,
            1,
            plain ->
                new NodeOptions(
                        plain.name(), plain.data(), plain.addresses(), "", secret, plain.initial())
                    .with(new S3Options(address, List.of())));
    cluster.awaitStart("n1");
    url = "http://" + address;
    client = TestClients.connect(List.of(cluster.endpoint()));
    // A new cluster reaches its feature level with the leader's first command.
    Awaitility.await()
        .until(() -> client.cluster().status().getFeatureLevel() == FeatureLevel.HIGHEST);
    s3 = s3At(url);
    Files.writeString(directory.resolve("secret"), SECRET);
    Files.writeString(directory.resolve("key"), KEY_ID + "\n" + SECRET + "\n");
  }

  static S3Client s3At(String url) {
    return s3At(url, KEY_ID, SECRET);
  }

  /** A client that reads no AWS profile, and never asks for instance metadata. */
  static S3Client s3At(String url, String keyId, String secret) {
    return S3Client.builder()
        .endpointOverride(URI.create(url))
        .region(Region.US_EAST_1)
        .credentialsProvider(
            StaticCredentialsProvider.create(AwsBasicCredentials.create(keyId, secret)))
        .defaultsMode(DefaultsMode.LEGACY)
        .forcePathStyle(true)
        .disableS3ExpressSessionAuth(true)
        // Many S3 servers support neither trailing checksums nor signed chunks.
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
        .overrideConfiguration(config ->
            config
                .addExecutionInterceptor(new ContentMd5())
                .defaultProfileFile(ProfileFile.aggregator().build())
                .retryStrategy(retries -> retries.maxAttempts(6)))
        .httpClientBuilder(
            UrlConnectionHttpClient.builder()
                .socketTimeout(Duration.ofSeconds(60))
                .proxyConfiguration(proxy -> proxy.useEnvironmentVariablesValues(false)))
        .build();
  }

  static byte[] randomBytes(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }

  void importKey() {
    run(0, "access-key import app " + directory.resolve("key"));
  }

  String importCommand(String source, String arguments) {
    return "bucket import %s %s --access-key-id %s --secret-key-file %s"
        .formatted(source, arguments, KEY_ID, directory.resolve("secret"));
  }

  /** Spaces separate the command's words. */
  String[] words(String command) {
    return (command + " --timeout 60 --endpoints " + cluster.endpoint()).split(" +");
  }

  /** Returns the output and the errors of a command that must end with this code. */
  String run(int code, String command) {
    CommandRun run = CommandRun.of(words(command));
    assertThat(run.code()).as("%s: %s", command, run).isEqualTo(code);
    return run.out() + run.err();
  }

  byte[] read(String bucket, String key) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    client.blobs().get(bucket, key, content);
    return content.toByteArray();
  }

  /** Stores each key as its own content, a hundred in a command. */
  void putAll(String bucket, List<String> keys) {
    client.blobs().ensureBucket(bucket);
    for (List<String> batch : Lists.partition(keys, 100)) {
      ObjectTransaction.Builder puts = ObjectTransaction.newBuilder();
      batch.forEach(key ->
          puts.addOperationsBuilder()
              .getPutBuilder()
              .setBucket(bucket)
              .setKey(key)
              .getContentBuilder()
              .setInline(ByteString.copyFromUtf8(key)));
      client.blobs().transact(puts.build());
    }
  }

  @Override
  public void close() {
    s3.close();
    client.close();
    cluster.close();
  }

  /** Older versions of MinIO require this header with some settings, and the SDK omits it. */
  static final class ContentMd5 implements ExecutionInterceptor {
    @Override
    public SdkHttpRequest modifyHttpRequest(
        Context.ModifyHttpRequest context, ExecutionAttributes attributes) {
      SdkHttpRequest request = context.httpRequest();
      if (context.requestBody().isEmpty() || request.numRawQueryParameters() != 1) {
        return request;
      }
      try (InputStream body = context.requestBody().get().contentStreamProvider().newStream()) {
        return request.toBuilder().putHeader("Content-MD5", Md5Utils.md5AsBase64(body)).build();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}

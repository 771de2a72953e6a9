package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.Ports;
import dev.trivet.client.Access;
import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.CommandRun;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.TestClients;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.etcd.Permission;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ChecksumMode;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Unmodified S3 clients against three nodes, as a user who is not root. The scripts are in the
 * resources; each runs in a directory with the sample files in {@code tree}.
 */
@Timeout(400)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class S3ToolsIT {
  private static final Path SCRIPTS = Path.of("src/test/resources/s3").toAbsolutePath();
  private static final Path FUNCTION = Path.of("../client/examples/python/sort_words.py");
  private static final int PART_BYTES = 5 << 20;

  private final Path directory;
  private final Random random = new Random(1);

  /** Above the size at which the AWS clients switch to multipart uploads. */
  private final byte[] large = new byte[(9 << 20) + 1];

  private LocalCluster cluster;
  private AccessKey key;

  S3ToolsIT(@TempDir Path directory) {
    this.directory = directory;
  }

  @BeforeAll
  void start() throws Exception {
    random.nextBytes(large);
    cluster = LocalCluster.at(directory, 3, List.of("-XX:TieredStopAtLevel=1")).withS3();
    String secret =
        Files.writeString(directory.resolve("secret"), "a secret for three nodes").toString();
    for (NodeProcess node : cluster.nodes()) {
      cluster.start(node, List.of(), List.of("--access-key-secret", secret));
    }
    cluster.awaitReady(Duration.ofMinutes(3));
    try (TrivetClient client = TestClients.connect(cluster.endpoints())) {
      Access access = client.access();
      access.addUser("root", "p");
      access.grantRole("root", "root");
      access.addUser("app", "p");
      access.addRole("app");
      access.grantRole("app", "app");
      access.grantRole("app", "bucket-creator");
      access.grant(
          "app",
          Permission.newBuilder()
              .setPermType(Permission.Type.READWRITE)
              .setKey(ByteString.copyFromUtf8("words/"))
              .setRangeEnd(ByteString.copyFromUtf8("words0"))
              .build());
      access.enable();
    }
    try (TrivetClient root = TestClients.builder(cluster.endpoints()).user("root", "p").connect()) {
      key = root.access().createAccessKey("app");
      assertThat(key.getStatus()).isEqualTo(AccessKey.Status.PROTECTED);
    }
  }

  @AfterAll
  void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void awsSdkForJavaWritesAtOneNodeAndReadsAtAnother() {
    try (S3Client writer = sdk(0);
        S3Client reader = sdk(1)) {
      writer.createBucket(b -> b.bucket("sdk"));
      String checksum =
          writer
              .putObject(b -> b.bucket("sdk").key("single"), RequestBody.fromBytes(large))
              .checksumCRC32();
      String upload = writer.createMultipartUpload(b -> b.bucket("sdk").key("parts")).uploadId();
      List<CompletedPart> parts =
          List.of(
              uploadPart(writer, upload, 1, Arrays.copyOf(large, PART_BYTES)),
              uploadPart(reader, upload, 2, Arrays.copyOfRange(large, PART_BYTES, large.length)));
      writer.completeMultipartUpload(
          b -> b.bucket("sdk").key("parts").uploadId(upload).multipartUpload(m -> m.parts(parts)));

      var single =
          reader.getObjectAsBytes(
              b -> b.bucket("sdk").key("single").checksumMode(ChecksumMode.ENABLED));
      assertThat(single.asByteArrayUnsafe()).isEqualTo(large);
      assertThat(single.response().checksumCRC32()).isNotNull().isEqualTo(checksum);
      assertThat(reader.getObjectAsBytes(b -> b.bucket("sdk").key("parts")).asByteArrayUnsafe())
          .isEqualTo(large);
      assertThatThrownBy(() ->
              reader.putObject(
                  b -> b.bucket("sdk").key("parts").ifNoneMatch("*"), RequestBody.empty()))
          .isInstanceOfSatisfying(
              S3Exception.class, e -> assertThat(e.statusCode()).isEqualTo(412));
    }
  }

  @Test
  void awscli() throws Exception {
    runScript(ForeignProgram.AWS, "awscli.sh", 0);
  }

  @Test
  void awsSdkForJavaScript() throws Exception {
    Path node = ForeignProgram.AWS_SDK_NODE.require();
    run(
        1,
        "/usr/bin/env",
        "NODE_PATH=" + node.resolveSibling("../node_modules"),
        node.toString(),
        SCRIPTS.resolve("javascript.cjs").toString());
  }

  @Test
  void rclone() throws Exception {
    runScript(ForeignProgram.RCLONE, "rclone.sh", 1);
  }

  @Test
  void restic() throws Exception {
    runScript(ForeignProgram.RESTIC, "restic.sh", 2);
  }

  @Test
  void s3cmd() throws Exception {
    runScript(ForeignProgram.S3CMD, "s3cmd.sh", 0);
  }

  @Test
  void dockerRegistry() throws Exception {
    try (S3Client s3 = sdk(1)) {
      s3.createBucket(b -> b.bucket("registry"));
    }
    runScript(ForeignProgram.DOCKER_REGISTRY, "registry.sh", 1);
  }

  @Test
  void boto3() throws Exception {
    run(2, ChildProcess.withBoto3("s3/boto3_client.py"));
  }

  @Test
  void theFunctionInTheManualProcessesAnObjectOnce() throws Exception {
    String file = FUNCTION.toAbsolutePath().toString();
    try (S3Client s3 = sdk(0);
        TrivetClient client = TestClients.builder(cluster.endpoints()).user("app", "p").connect()) {
      s3.createBucket(b -> b.bucket("texts"));
      s3.putObject(b -> b.bucket("texts").key("poem"), RequestBody.fromString("so much depends"));

      assertThat(run(1, ChildProcess.withBoto3(file, "poem"))).isEqualTo("recorded\n");
      assertThat(run(2, ChildProcess.withBoto3(file, "poem"))).isEqualTo("already recorded\n");

      assertThat(s3.getObjectAsBytes(b -> b.bucket("texts").key("sorted/poem")).asUtf8String())
          .isEqualTo("depends much so");
      assertThat(client.keys().prefix(ByteString.copyFromUtf8("words/"), 9).getKvsList())
          .extracting(entry -> entry.getValue().toStringUtf8())
          .containsExactly("3");
    }
  }

  @Test
  void presignedUrlsWorkWithCurl() throws Exception {
    try (S3Client s3 = sdk(0)) {
      s3.createBucket(b -> b.bucket("presign"));
    }
    String curl = ForeignProgram.CURL.require().toString();
    String blob = "presign/a b+ü?%";
    String put = trivet("blob", "presign", blob, "--s3-endpoint", endpoint(0), "--method", "PUT");
    String get = trivet("blob", "presign", blob, "--s3-endpoint", endpoint(1), "--expires", "7d");

    run(0, curl, "-fsS", "-T", "tree/dir/small", put);

    assertThat(run(0, curl, "-fsS", get)).isEqualTo("small");
    assertThat(run(0, curl, "-sS", put)).contains("SignatureDoesNotMatch");
  }

  @Test
  void theBenchmarkMeasuresAndLeavesNoObjects() throws Exception {
    String endpoints = "http://" + String.join(",http://", cluster.s3Endpoints());

    String report =
        trivet(
            "bench",
            "s3",
            endpoints,
            "--size=300k",
            "--clients=3",
            "--objects=6",
            "--seconds=0.3",
            "--warmup=0",
            "-o",
            "json");

    assertThat(report.lines()).hasSize(2).allMatch(line -> line.contains("\"errors\":0"));
    assertThat(report).contains("\"op\":\"put\"", "\"op\":\"get\"");
    try (S3Client s3 = sdk(0)) {
      assertThat(s3.listObjectsV2(b -> b.bucket("bench")).contents()).isEmpty();
    }
  }

  private static CompletedPart uploadPart(S3Client s3, String upload, int number, byte[] bytes) {
    String etag =
        s3.uploadPart(
                b -> b.bucket("sdk").key("parts").uploadId(upload).partNumber(number),
                RequestBody.fromBytes(bytes))
            .eTag();
    return CompletedPart.builder().partNumber(number).eTag(etag).build();
  }

  private S3Client sdk(int node) {
    return S3Client.builder()
        .endpointOverride(URI.create(endpoint(node)))
        .forcePathStyle(true)
        .region(Region.US_EAST_1)
        .credentialsProvider(
            StaticCredentialsProvider.create(
                AwsBasicCredentials.create(key.getAccessKeyId(), key.getSecretAccessKey())))
        .httpClientBuilder(UrlConnectionHttpClient.builder())
        .build();
  }

  private String endpoint(int node) {
    return "http://" + cluster.s3Endpoints().get(node);
  }

  /** Runs a command that takes an access key, in this process. */
  private String trivet(String... arguments) throws IOException {
    Path secret =
        Files.writeString(directory.resolve("secret-key"), key.getSecretAccessKey() + "\n");
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(
        List.of("--access-key-id", key.getAccessKeyId(), "--secret-key-file", secret.toString()));
    CommandRun run = CommandRun.of(all.toArray(String[]::new));
    assertThat(run.code()).as(run.err()).isZero();
    return run.out().strip();
  }

  private void runScript(ForeignProgram program, String script, int node) throws Exception {
    var _ = program.require();
    run(node, "/bin/bash", "-euxo", "pipefail", SCRIPTS.resolve(script).toString());
  }

  private String run(int node, String... command) throws Exception {
    Path work = Files.createTempDirectory(directory, "work");
    Files.createDirectories(work.resolve("tree/dir"));
    Files.write(work.resolve("tree/large"), large);
    Files.write(work.resolve("tree/medium"), Arrays.copyOfRange(large, 1, 200_000));
    Files.createFile(work.resolve("tree/empty"));
    Files.writeString(work.resolve("tree/dir/small"), "small");
    Files.writeString(work.resolve("tree/dir/a b+c&d=e%20<f>.txt"), "odd name");
    ProcessBuilder program = ChildProcess.s3Client(work, endpoint(node), key, command);
    Map<String, String> environment = program.environment();
    environment.put("GATEWAY_URL", "http://" + cluster.endpoints().get(node));
    environment.put("GATEWAY_USER", "app");
    environment.put("GATEWAY_PASSWORD", "p");
    environment.put("FREE_PORT", Ports.free(1).getFirst().toString());
    return ChildProcess.run(program, work.resolve("output"));
  }
}

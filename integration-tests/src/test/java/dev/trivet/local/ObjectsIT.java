package dev.trivet.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.cli.objects.BlobCommand;
import dev.trivet.client.Blobs;
import dev.trivet.client.TrivetClient;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.api.CopyPartRequest;
import dev.trivet.proto.api.PartName;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.Conditions;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.ObjectTransaction;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.TransactionResult;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.etcd.Compare;
import dev.trivet.proto.etcd.PutRequest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Versions, multipart uploads, transactions and directory copies, by the library and the CLI. */
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ObjectsIT {
  private static final int PART = 5 << 20;

  private final byte[] bytes = new byte[2 * PART + 1_234];
  private LocalCluster cluster;
  private TrivetClient client;
  private Blobs blobs;
  private String bucket = "";
  private int buckets;

  @BeforeAll
  void start(@TempDir Path root) throws IOException, InterruptedException {
    new Random(1).nextBytes(bytes);
    cluster = LocalCluster.at(root, 1, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(Duration.ofMinutes(2));
    client = TrivetClient.builder(cluster.endpoints()).deadline(Duration.ofMinutes(1)).connect();
    blobs = client.blobs();
  }

  @BeforeEach
  void createBucket() {
    bucket = "bucket-" + ++buckets;
    blobs.createBucket(bucket);
  }

  @AfterAll
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aMultipartObjectIsReadWholeAndInRanges() throws Exception {
    UploadName upload = createUpload("key", Checksum.getDefaultInstance());
    List<Part> parts = putParts(upload);
    assertThat(blobs.uploads().parts(upload)).isEqualTo(parts);

    Manifest stored = blobs.uploads().complete(upload, parts.reversed());

    assertThat(stored.getEtag()).isEqualTo(hex(digestOfParts("MD5")) + "-3");
    assertThat(get("key", "")).isEqualTo(bytes);
    ByteArrayOutputStream range = new ByteArrayOutputStream();
    blobs.get(bucket, "key", PART - 2, 5, range);
    assertThat(range.toByteArray()).isEqualTo(Arrays.copyOfRange(bytes, PART - 2, PART + 3));
  }

  /** The node's checksum of a single part with all bytes is the reference. */
  @ParameterizedTest
  @CsvSource({"CRC32, cbf43926", "CRC32C, e3069283", "CRC64NVME, ae8b14860a799888"})
  void aFullObjectChecksumIsThatOfAllBytes(Checksum.Algorithm algorithm, String checkValue)
      throws Exception {
    UploadName upload = createUpload("key", Checksum.newBuilder().setAlgorithm(algorithm).build());
    Part check = putPart(upload, 8, "123456789".getBytes(UTF_8));
    Part whole = putPart(upload, 9, bytes);

    Manifest stored = blobs.uploads().complete(upload, putParts(upload));

    assertThat(hex(check.getChecksum().getValue().toByteArray())).isEqualTo(checkValue);
    assertThat(stored.getChecksum()).isEqualTo(whole.getChecksum());
  }

  @ParameterizedTest
  @CsvSource({"SHA1, SHA-1", "SHA256, SHA-256"})
  void aCompositeChecksumIsThatOfThePartsChecksums(Checksum.Algorithm algorithm, String name)
      throws Exception {
    UploadName upload =
        createUpload(
            "key", Checksum.newBuilder().setAlgorithm(algorithm).setIsComposite(true).build());

    Manifest stored = blobs.uploads().complete(upload, putParts(upload));

    assertThat(stored.getChecksum().getValue().toByteArray()).isEqualTo(digestOfParts(name));
  }

  @Test
  void copiesOutliveTheirSource() throws Exception {
    Manifest source = put("source", bytes);
    Manifest copy =
        blobs.copy(
            CopyObject.newBuilder()
                .setBucket(bucket)
                .setKey("copy")
                .setSource(name("source", ""))
                .build());
    UploadName upload = createUpload("tail", Checksum.getDefaultInstance());
    List<Part> parts =
        List.of(copyPart(upload, 1, 7, 2 * PART), copyPart(upload, 2, 7 + 2 * PART, 0));
    var _ = blobs.uploads().complete(upload, parts);

    blobs.delete(bucket, "source");

    assertThat(copy.getExtentsList()).isEqualTo(source.getExtentsList());
    assertThat(get("copy", "")).isEqualTo(bytes);
    assertThat(get("tail", "")).isEqualTo(Arrays.copyOfRange(bytes, 7, bytes.length));
  }

  @Test
  void aTransactionChangesKeysAndObjectsOnlyIfConditionsOnBothHold() throws Exception {
    ByteString key = ByteString.copyFromUtf8(bucket);
    ObjectTransaction.Builder request = ObjectTransaction.newBuilder();
    request
        .getKeysBuilder()
        .addCompare(
            Compare.newBuilder().setKey(key).setTarget(Compare.CompareTarget.VERSION).setVersion(0))
        .addSuccessBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key));
    request
        .addConditionsBuilder()
        .setBucket(bucket)
        .setKey("ready")
        .setConditions(Conditions.newBuilder().addIfMatch("*"));
    request
        .addOperationsBuilder()
        .getPutBuilder()
        .setBucket(bucket)
        .setKey("result")
        .setContent(Content.newBuilder().setInline(key));

    assertThat(blobs.transact(request.build()).getSucceeded()).as("no object").isFalse();
    var _ = put("ready", new byte[0]);
    TransactionResult done = blobs.transact(request.build());
    assertThat(blobs.transact(request.build()).getSucceeded()).as("the key exists").isFalse();

    assertThat(done.getSucceeded()).isTrue();
    assertThat(blobs.head(bucket, "result")).isEqualTo(done.getResults(0).getManifest());
    assertThat(get("result", "")).isEqualTo(key.toByteArray());
  }

  @Test
  void versionsAndQuotasAreManagedOnTheCommandLine() throws Exception {
    blob(0, "update", bucket, "--versioning", "enabled", "--quota", "1k");
    String first = Manifests.versionId(put("key", new byte[600]));
    blob(0, "rm", bucket + "/key");

    assertThat(blob(0, "ls", "--versions", bucket).lines())
        .satisfiesExactly(
            marker -> assertThat(marker).contains("deleted", "latest"),
            old -> assertThat(old).contains("600", first));
    assertThat(blob(0, "stat", bucket)).contains("old versions  2 (600 bytes)", "1024 bytes");
    assertThat(blob(0, "stat", bucket + "/key", "--version-id", first)).contains("600 bytes");
    assertThat(get("key", first)).hasSize(600);
    assertThatThrownBy(() -> put("key", new byte[600])).hasMessageContaining("quota of 1024");
    blob(0, "rm", bucket + "/key", "--version-id", first);
    assertThat(put("key", new byte[600]).getSizeBytes()).isEqualTo(600);
  }

  @Test
  void syncCopiesChangesInBothDirections(@TempDir Path root) throws Exception {
    Path from = Files.createDirectories(root.resolve("from/sub")).resolve("..").normalize();
    Path to = root.resolve("to");
    Files.writeString(from.resolve("a"), "one");
    Files.writeString(from.resolve("gone"), "two");
    Files.write(from.resolve("sub/large"), bytes);
    String place = "trivet:" + bucket + "/site";
    var _ = put("site2", new byte[1]);
    blob(0, "cp", "-r", from.toString(), place);
    blob(0, "cp", "-r", place, to.toString());
    Files.writeString(from.resolve("a"), "ONE");
    Files.delete(from.resolve("gone"));

    assertThat(blob(0, "sync", "--delete", "--dry-run", from.toString(), place))
        .contains("would upload a", "would delete gone");
    String summary = "1 copied (3 bytes), 1 unchanged, 1 deleted, 0 failed";
    assertThat(blob(0, "sync", "--delete", from.toString(), place)).contains(summary);
    blob(0, "sync", "--delete", "--dry-run", place, to.toString());
    assertThat(blob(0, "sync", "--delete", place, to.toString())).contains(summary);

    assertThat(to.resolve("a")).hasContent("ONE");
    assertThat(to.resolve("gone")).doesNotExist();
    assertThat(to.resolve("sub/large")).hasBinaryContent(bytes);
    assertThat(blob(0, "du", bucket, "-o", "value").strip()).isEqualTo("" + (bytes.length + 4));
  }

  @Test
  void keysAreNeverWrittenOutsideTheDirectory(@TempDir Path root) throws Exception {
    Path outside = Files.createDirectory(root.resolve("outside"));
    Path to = Files.createDirectory(root.resolve("to"));
    Files.createSymbolicLink(to.resolve("dir"), outside);
    Files.createSymbolicLink(to.resolve("link"), outside.resolve("file"));
    Files.writeString(to.resolve("extra"), "kept");
    for (String key :
        List.of(
            "../outside/a", outside + "/b", "dir/c", "link", "x/../../outside/d", "n\0", "ok")) {
      var _ = put(key, new byte[1]);
    }

    String report = blob(1, "sync", "--delete", "trivet:" + bucket, to.toString());

    assertThat(report).contains("1 copied", "0 deleted, 6 failed");
    assertThat(outside).isEmptyDirectory();
    assertThat(to.resolve("extra")).exists();
    assertThat(to.resolve("ok")).exists();
  }

  /** Runs {@code trivet blob} in this process; returns its standard output and error. */
  private String blob(int exitCode, String... arguments) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    Stream<String> common =
        Stream.of("--timeout=60", "--endpoints", cluster.endpoints().getFirst());
    int exit =
        new CommandLine(new BlobCommand())
            .setOut(out)
            .setErr(out)
            .execute(Stream.concat(Stream.of(arguments), common).toArray(String[]::new));
    assertThat(exit).as(text.toString()).isEqualTo(exitCode);
    return text.toString();
  }

  private UploadName createUpload(String key, Checksum checksum) {
    return blobs
        .uploads()
        .create(
            CreateUpload.newBuilder().setBucket(bucket).setKey(key).setChecksum(checksum).build());
  }

  private List<Part> putParts(UploadName upload) throws IOException {
    return List.of(
        putPart(upload, 1, slice(0)), putPart(upload, 2, slice(1)), putPart(upload, 5, slice(2)));
  }

  private Part putPart(UploadName upload, int number, byte[] content) throws IOException {
    return blobs.uploads().putPart(upload, number, () -> new ByteArrayInputStream(content));
  }

  private Part copyPart(UploadName upload, int number, int offset, int length) {
    return blobs
        .uploads()
        .copyPart(
            CopyPartRequest.newBuilder()
                .setPart(PartName.newBuilder().setUpload(upload).setNumber(number))
                .setSource(name("source", ""))
                .setOffset(offset)
                .setLength(length)
                .build());
  }

  private byte[] slice(int index) {
    return Arrays.copyOfRange(bytes, index * PART, Math.min(bytes.length, (index + 1) * PART));
  }

  private byte[] digestOfParts(String algorithm) throws NoSuchAlgorithmException {
    MessageDigest all = MessageDigest.getInstance(algorithm);
    for (int index = 0; index < 3; index++) {
      all.update(digest(algorithm, slice(index)));
    }
    return all.digest();
  }

  private Manifest put(String key, byte[] content) throws IOException {
    return blobs.put(
        PutBlobHeader.newBuilder().setBucket(bucket).setKey(key).build(),
        () -> new ByteArrayInputStream(content));
  }

  private byte[] get(String key, String versionId) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    blobs.get(name(key, versionId), out);
    return out.toByteArray();
  }

  private ObjectName name(String key, String versionId) {
    return ObjectName.newBuilder().setBucket(bucket).setKey(key).setVersionId(versionId).build();
  }

  private static byte[] digest(String algorithm, byte[] content) throws NoSuchAlgorithmException {
    return MessageDigest.getInstance(algorithm).digest(content);
  }

  private static String hex(byte[] content) {
    return HexFormat.of().formatHex(content);
  }
}

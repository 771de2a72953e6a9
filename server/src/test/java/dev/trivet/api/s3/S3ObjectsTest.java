package dev.trivet.api.s3;

import static dev.trivet.api.s3.S3Node.errorOf;
import static dev.trivet.api.s3.S3Node.randomBytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import dev.trivet.api.s3.http.RawConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ChecksumAlgorithm;
import software.amazon.awssdk.services.s3.model.ChecksumMode;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.DeleteObjectsResponse;
import software.amazon.awssdk.services.s3.model.DeletedObject;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.MetadataDirective;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.ObjectAttributes;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.Part;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.Tag;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;

/** Operations on objects, through the AWS SDK with its default checksums. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class S3ObjectsTest {
  private static final int PART_BYTES = 5 << 20;

  private S3Node node;
  private S3Client s3;
  private String bucket = "";

  @BeforeAll
  void startNode(@TempDir Path directory) throws Exception {
    node = new S3Node(directory);
    s3 = node.client();
  }

  @AfterAll
  void stopNode() {
    node.close();
  }

  @BeforeEach
  void createBucket() {
    bucket = node.newBucket();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 65_536, 65_537, 65_537 + 262_144, 3_000_001})
  void anObjectReadsBackWithItsMd5AsEtag(int size) throws Exception {
    byte[] bytes = randomBytes(size);

    String etag =
        s3.putObject(put -> put.bucket(bucket).key("k"), RequestBody.fromBytes(bytes)).eTag();

    assertThat(read("k").asByteArray()).isEqualTo(bytes);
    assertThat(etag)
        .isEqualTo(
            '"' + HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(bytes)) + '"');
    assertThat(s3.headObject(head -> head.bucket(bucket).key("k")).contentLength()).isEqualTo(size);
  }

  @Test
  void headersMetadataAndTagsAreStoredAndCanBeOverridden() {
    s3.putObject(
        put ->
            put.bucket(bucket)
                .key("k")
                .contentType("text/html")
                .cacheControl("max-age=5")
                .contentEncoding("gzip")
                .metadata(Map.of("color", "deep blue"))
                .tagging("a=1&b=%3C2%3E"),
        RequestBody.fromString("x"));

    GetObjectResponse stored =
        s3.getObjectAsBytes(
                get -> get.bucket(bucket).key("k").responseContentDisposition("attachment"))
            .response();

    assertThat(
            List.of(
                stored.contentType(),
                stored.cacheControl(),
                stored.contentEncoding(),
                stored.contentDisposition()))
        .containsExactly("text/html", "max-age=5", "gzip", "attachment");
    assertThat(stored.metadata()).isEqualTo(Map.of("color", "deep blue"));
    assertThat(stored.tagCount()).isEqualTo(2);
    assertThat(s3.getObjectTagging(get -> get.bucket(bucket).key("k")).tagSet())
        .extracting(Tag::value)
        .containsExactly("1", "<2>");
  }

  @Test
  void rangesSelectBytes() {
    put("k", "0123456789");

    assertThat(
            Stream.of("bytes=2-4", "bytes=7-", "bytes=-2", "bytes=8-99", "bytes=5-2")
                .map(this::readRange))
        .containsExactly("234", "789", "89", "89", "0123456789");
    assertThat(errorOf(() -> readRange("bytes=10-"))).isEqualTo("416 InvalidRange");
  }

  @Test
  void conditionsGuardWritesAndReads() {
    String etag = put("k", "first");
    RequestBody body = RequestBody.fromString("second");

    // HttpURLConnection drops the body of a response that comes instead of 100 Continue.
    assertThat(
            errorOf(() -> s3.putObject(put -> put.bucket(bucket).key("k").ifNoneMatch("*"), body)))
        .startsWith("412");
    assertThat(
            errorOf(
                () -> s3.getObjectAsBytes(get -> get.bucket(bucket).key("k").ifNoneMatch(etag))))
        .startsWith("304");
    s3.putObject(put -> put.bucket(bucket).key("k").ifMatch(etag), body);
    assertThat(errorOf(() -> s3.getObjectAsBytes(get -> get.bucket(bucket).key("k").ifMatch(etag))))
        .isEqualTo("412 PreconditionFailed");
    assertThat(
            errorOf(() -> s3.deleteObject(delete -> delete.bucket(bucket).key("k").ifMatch(etag))))
        .isEqualTo("412 PreconditionFailed");
    assertThat(read("k").asUtf8String()).isEqualTo("second");
  }

  @ParameterizedTest
  @EnumSource(names = {"CRC32", "CRC32_C", "SHA1", "SHA256"})
  void aChecksumInATrailerIsStoredAndReturned(ChecksumAlgorithm algorithm) {
    s3.putObject(
        put -> put.bucket(bucket).key("k").checksumAlgorithm(algorithm),
        RequestBody.fromBytes(randomBytes(200_000)));

    // The SDK compares the returned checksum with the bytes.
    GetObjectResponse response =
        s3.getObjectAsBytes(get -> get.bucket(bucket).key("k").checksumMode(ChecksumMode.ENABLED))
            .response();

    assertThat(response.sdkHttpResponse().firstMatchingHeader("x-amz-checksum-" + algorithm))
        .isPresent();
  }

  @Test
  void aCopyKeepsOrReplacesMetadata() {
    s3.putObject(
        put -> put.bucket(bucket).key("a b+c").metadata(Map.of("m", "1")),
        RequestBody.fromString("x"));

    s3.copyObject(copy ->
        copy.sourceBucket(bucket)
            .sourceKey("a b+c")
            .destinationBucket(bucket)
            .destinationKey("kept"));
    s3.copyObject(copy ->
        copy.sourceBucket(bucket)
            .sourceKey("a b+c")
            .destinationBucket(bucket)
            .destinationKey("replaced")
            .metadataDirective(MetadataDirective.REPLACE)
            .metadata(Map.of("n", "2")));

    assertThat(read("kept").response().metadata()).isEqualTo(Map.of("m", "1"));
    assertThat(read("replaced").response().metadata()).isEqualTo(Map.of("n", "2"));
    assertThat(read("replaced").asUtf8String()).isEqualTo("x");
  }

  @Test
  void aMultipartUploadJoinsUploadedAndCopiedParts() {
    byte[] first = randomBytes(PART_BYTES);
    put("source", "0123456789");
    String id = s3.createMultipartUpload(create -> create.bucket(bucket).key("k")).uploadId();
    s3.uploadPart(
        part -> part.bucket(bucket).key("k").uploadId(id).partNumber(1),
        RequestBody.fromBytes(first));
    s3.uploadPartCopy(part ->
        part.destinationBucket(bucket)
            .destinationKey("k")
            .uploadId(id)
            .partNumber(7)
            .sourceBucket(bucket)
            .sourceKey("source")
            .copySourceRange("bytes=2-4"));
    assertThat(s3.listMultipartUploads(list -> list.bucket(bucket)).uploads())
        .extracting(MultipartUpload::uploadId)
        .containsExactly(id);
    List<CompletedPart> parts =
        s3
            .listPartsPaginator(list -> list.bucket(bucket).key("k").uploadId(id).maxParts(1))
            .parts()
            .stream()
            .map(S3ObjectsTest::completed)
            .toList();

    String etag =
        s3.completeMultipartUpload(complete ->
                complete
                    .bucket(bucket)
                    .key("k")
                    .uploadId(id)
                    .multipartUpload(all -> all.parts(parts)))
            .eTag();

    assertThat(etag).endsWith("-2\"");
    assertThat(read("k").asByteArray()).isEqualTo(Bytes.concat(first, new byte[] {'2', '3', '4'}));
    assertThat(s3.getObjectAsBytes(get -> get.bucket(bucket).key("k").partNumber(2)).asUtf8String())
        .isEqualTo("234");
    assertThat(
            s3.getObjectAttributes(get ->
                    get.bucket(bucket).key("k").objectAttributes(ObjectAttributes.OBJECT_PARTS))
                .objectParts()
                .totalPartsCount())
        .isEqualTo(2);
  }

  private static CompletedPart completed(Part part) {
    return CompletedPart.builder().partNumber(part.partNumber()).eTag(part.eTag()).build();
  }

  @Test
  void anAbortedUploadIsGone() {
    String id = s3.createMultipartUpload(create -> create.bucket(bucket).key("k")).uploadId();

    s3.abortMultipartUpload(abort -> abort.bucket(bucket).key("k").uploadId(id));

    assertThat(errorOf(() -> s3.listParts(list -> list.bucket(bucket).key("k").uploadId(id))))
        .isEqualTo("404 NoSuchUpload");
  }

  @Test
  void listingsPageThroughAwkwardKeys() {
    List<String> keys =
        List.of("%41", "<a>&\"b\"", "a b+c", "dir/1", "dir/2", "line\r\nbreak", "ü");
    keys.forEach(key -> put(key, "x"));

    assertThat(s3.listObjectsV2Paginator(list -> list.bucket(bucket).maxKeys(2)).contents())
        .extracting(S3Object::key)
        .isEqualTo(keys);
    assertThat(
            s3.listObjects(list -> list.bucket(bucket).encodingType(EncodingType.URL).marker("%41"))
                .contents())
        .extracting(S3Object::key)
        .isEqualTo(keys.subList(1, keys.size()));
    assertThat(s3.listObjectsV2(list -> list.bucket(bucket).delimiter("/")).commonPrefixes())
        .extracting(CommonPrefix::prefix)
        .containsExactly("dir/");
  }

  @Test
  void aMultiDeleteHasAResultForEachKey() {
    put("a", "x");
    put("b", "x");

    DeleteObjectsResponse response =
        s3.deleteObjects(request ->
            request
                .bucket(bucket)
                .delete(delete ->
                    delete.objects(
                        ObjectIdentifier.builder().key("a").build(),
                        ObjectIdentifier.builder().key("b").eTag("other").build(),
                        ObjectIdentifier.builder().key("absent").build())));

    assertThat(response.deleted()).extracting(DeletedObject::key).containsExactly("a", "absent");
    assertThat(response.errors())
        .extracting(error -> error.key() + " " + error.code())
        .containsExactly("b PreconditionFailed");
    assertThat(errorOf(() -> read("a"))).isEqualTo("404 NoSuchKey");
  }

  @Test
  void presignedUrlsWriteAndReadOnlyTheirKey() throws IOException {
    Duration life = Duration.ofMinutes(10);
    try (S3Presigner presigner = node.presigner()) {
      String put =
          presigner
              .presignPutObject(url ->
                  url.signatureDuration(life)
                      .putObjectRequest(request -> request.bucket(bucket).key("k")))
              .url()
              .getFile();
      String get =
          presigner
              .presignGetObject(url ->
                  url.signatureDuration(life)
                      .getObjectRequest(request -> request.bucket(bucket).key("k")))
              .url()
              .getFile();

      assertThat(RawConnection.request(node.port(), "PUT " + put, "hello").summary())
          .isEqualTo("200");
      assertThat(RawConnection.request(node.port(), "GET " + get, "").body()).isEqualTo("hello");
      assertThat(
              RawConnection.request(node.port(), "GET " + get.replace("/k?", "/l?"), "").summary())
          .isEqualTo("403 SignatureDoesNotMatch");
    }
  }

  @Test
  void unsupportedFeaturesAreRejectedAndStoreNothing() {
    RequestBody body = RequestBody.fromString("x");

    assertThat(
            List.of(
                errorOf(() ->
                    s3.putObject(
                        put -> put.bucket(bucket).key("k").serverSideEncryption("AES256"), body)),
                errorOf(() ->
                    s3.putObject(put -> put.bucket(bucket).key("k").acl("public-read"), body)),
                errorOf(() ->
                    s3.putObject(put -> put.bucket(bucket).key("k").writeOffsetBytes(0L), body)),
                errorOf(() -> s3.getBucketWebsite(get -> get.bucket(bucket)))))
        .allMatch(error -> error.startsWith("501"));
    assertThat(errorOf(() -> read("k"))).isEqualTo("404 NoSuchKey");
    s3.putObject(put -> put.bucket(bucket).key("k").acl("private").storageClass("STANDARD"), body);
  }

  private String put(String key, String text) {
    return s3.putObject(put -> put.bucket(bucket).key(key), RequestBody.fromString(text)).eTag();
  }

  private ResponseBytes<GetObjectResponse> read(String key) {
    return s3.getObjectAsBytes(get -> get.bucket(bucket).key(key));
  }

  private String readRange(String range) {
    return s3.getObjectAsBytes(get -> get.bucket(bucket).key("k").range(range)).asUtf8String();
  }
}

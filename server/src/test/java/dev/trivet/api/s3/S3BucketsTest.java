package dev.trivet.api.s3;

import static dev.trivet.api.s3.S3Node.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.s3.http.RawConnection;
import dev.trivet.api.s3.http.RawConnection.Response;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Bucket;
import software.amazon.awssdk.services.s3.model.CORSRule;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ObjectVersion;
import software.amazon.awssdk.services.s3.model.Tag;

/** Operations on buckets, through the AWS SDK. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@org.junit.jupiter.api.Tag("slow")
final class S3BucketsTest {
  private S3Node node;
  private S3Client s3;

  @BeforeAll
  void startNode(@TempDir Path directory) throws Exception {
    node = new S3Node(directory);
    s3 = node.client();
  }

  @AfterAll
  void stopNode() {
    node.close();
  }

  @Test
  void aBucketIsCreatedListedAndDeletedOnceEmpty() {
    String bucket = node.newBucket();
    put(bucket, "x");

    assertThat(s3.listBucketsPaginator(list -> list.maxBuckets(1)).buckets())
        .extracting(Bucket::name)
        .contains(bucket);
    s3.createBucket(create -> create.bucket(bucket));
    assertThat(
            errorOf(() ->
                s3.createBucket(create -> create.bucket(bucket).objectLockEnabledForBucket(true))))
        .isEqualTo("409 BucketAlreadyOwnedByYou");
    assertThat(errorOf(() -> s3.deleteBucket(delete -> delete.bucket(bucket))))
        .isEqualTo("409 BucketNotEmpty");
    s3.deleteObject(delete -> delete.bucket(bucket).key("k"));
    s3.deleteBucket(delete -> delete.bucket(bucket));
    assertThat(errorOf(() -> s3.getBucketLocation(get -> get.bucket(bucket))))
        .isEqualTo("404 NoSuchBucket");
  }

  @Test
  void versioningKeepsOverwrittenAndDeletedObjects() {
    String bucket = node.newBucket();
    s3.putBucketVersioning(
        put -> put.bucket(bucket).versioningConfiguration(config -> config.status("Enabled")));
    String first = put(bucket, "one");
    String second = put(bucket, "two");

    String marker = s3.deleteObject(delete -> delete.bucket(bucket).key("k")).versionId();

    ListObjectVersionsResponse listed = s3.listObjectVersions(list -> list.bucket(bucket));
    assertThat(listed.versions())
        .extracting(ObjectVersion::versionId)
        .containsExactly(second, first);
    assertThat(listed.deleteMarkers().getFirst().versionId()).isEqualTo(marker);
    assertThat(
            s3.getObjectAsBytes(get -> get.bucket(bucket).key("k").versionId(first)).asUtf8String())
        .isEqualTo("one");
    assertThat(errorOf(() -> s3.getObjectAsBytes(get -> get.bucket(bucket).key("k"))))
        .isEqualTo("404 NoSuchKey");
    assertThat(
            errorOf(
                () -> s3.getObjectAsBytes(get -> get.bucket(bucket).key("k").versionId(marker))))
        .isEqualTo("405 MethodNotAllowed");
  }

  @Test
  void retentionAndLegalHoldProtectAVersion() {
    String bucket = "locked";
    s3.createBucket(create -> create.bucket(bucket).objectLockEnabledForBucket(true));
    s3.putObjectLockConfiguration(put ->
        put.bucket(bucket)
            .objectLockConfiguration(config ->
                config
                    .objectLockEnabled("Enabled")
                    .rule(rule -> rule.defaultRetention(keep -> keep.mode("GOVERNANCE").days(1)))));
    String version = put(bucket, "x");
    Runnable bypass =
        () ->
            s3.deleteObject(delete ->
                delete.bucket(bucket).key("k").versionId(version).bypassGovernanceRetention(true));

    assertThat(s3.getObjectRetention(get -> get.bucket(bucket).key("k")).retention().modeAsString())
        .isEqualTo("GOVERNANCE");
    assertThat(
            errorOf(
                () -> s3.deleteObject(delete -> delete.bucket(bucket).key("k").versionId(version))))
        .isEqualTo("403 AccessDenied");
    s3.putObjectLegalHold(put -> put.bucket(bucket).key("k").legalHold(hold -> hold.status("ON")));
    assertThat(errorOf(bypass)).isEqualTo("403 AccessDenied");
    s3.putObjectLegalHold(put -> put.bucket(bucket).key("k").legalHold(hold -> hold.status("OFF")));
    bypass.run();
    assertThat(s3.listObjectVersions(list -> list.bucket(bucket)).versions()).isEmpty();
  }

  @Test
  void lifecycleRulesAndTagsReadBackAsWritten() {
    String bucket = node.newBucket();
    Tag tag = Tag.builder().key("team").value("a&b").build();
    List<LifecycleRule> rules =
        List.of(
            LifecycleRule.builder()
                .id("all")
                .status("Enabled")
                .filter(filter -> filter.prefix(""))
                .expiration(expire -> expire.days(30))
                .abortIncompleteMultipartUpload(abort -> abort.daysAfterInitiation(2))
                .build(),
            LifecycleRule.builder()
                .id("old")
                .status("Disabled")
                .filter(filter ->
                    filter.and(and -> and.prefix("logs/").tags(tag).objectSizeLessThan(9L)))
                .noncurrentVersionExpiration(
                    old -> old.noncurrentDays(3).newerNoncurrentVersions(4))
                .build());

    s3.putBucketLifecycleConfiguration(
        put -> put.bucket(bucket).lifecycleConfiguration(config -> config.rules(rules)));
    s3.putBucketTagging(put -> put.bucket(bucket).tagging(tagging -> tagging.tagSet(tag)));
    put(bucket, "x");

    assertThat(s3.getBucketLifecycleConfiguration(get -> get.bucket(bucket)).rules())
        .isEqualTo(rules);
    assertThat(s3.getBucketTagging(get -> get.bucket(bucket)).tagSet()).containsExactly(tag);
    assertThat(s3.headObject(head -> head.bucket(bucket).key("k")).expiration())
        .endsWith("rule-id=\"all\"");
  }

  @Test
  void aLifecycleConfigurationReturnsItsMinimumTransitionSize() {
    String bucket = node.newBucket();
    LifecycleRule rule =
        LifecycleRule.builder()
            .id("old")
            .status("Enabled")
            .expiration(expire -> expire.days(30))
            .build();
    for (String size : Arrays.asList("varies_by_storage_class", null, "all_storage_classes_128K")) {
      s3.putBucketLifecycleConfiguration(put ->
          put.bucket(bucket)
              .transitionDefaultMinimumObjectSize(size)
              .lifecycleConfiguration(config -> config.rules(rule)));

      assertThat(
              s3.getBucketLifecycleConfiguration(get -> get.bucket(bucket))
                  .transitionDefaultMinimumObjectSizeAsString())
          .isEqualTo(size == null ? "all_storage_classes_128K" : size);
    }
  }

  @Test
  void aNewBucketKeepsItsTagsAndCreatingItAgainDoesNotReplaceThem() {
    Tag tag = Tag.builder().key("team").value("web").build();
    Consumer<Tag> create =
        each ->
            s3.createBucket(b -> b.bucket("tagged").createBucketConfiguration(c -> c.tags(each)));

    create.accept(tag);
    create.accept(tag);

    assertThat(errorOf(() -> create.accept(tag.toBuilder().value("other").build())))
        .isEqualTo("409 BucketAlreadyOwnedByYou");
    assertThat(s3.getBucketTagging(get -> get.bucket("tagged")).tagSet()).containsExactly(tag);
  }

  @Test
  void listingsAndCopiesReportTheSameTimeAsHead() {
    String bucket = node.newBucket();
    put(bucket, "x");
    Instant copied =
        s3.copyObject(b ->
                b.sourceBucket(bucket)
                    .sourceKey("k")
                    .destinationBucket(bucket)
                    .destinationKey("copy"))
            .copyObjectResult()
            .lastModified();

    assertThat(
            List.of(
                copied,
                s3.listObjectsV2(list -> list.bucket(bucket)).contents().getFirst().lastModified(),
                s3.listObjectVersions(list -> list.bucket(bucket))
                    .versions()
                    .getFirst()
                    .lastModified()))
        .containsOnly(s3.headObject(head -> head.bucket(bucket).key("copy")).lastModified());
  }

  @Test
  void corsRulesApplyToPreflightsAndErrors() throws IOException {
    String bucket = node.newBucket();
    CORSRule rule =
        CORSRule.builder()
            .allowedOrigins("https://*.example.com")
            .allowedMethods("PUT")
            .allowedHeaders("x-amz-*")
            .build();
    s3.putBucketCors(put -> put.bucket(bucket).corsConfiguration(config -> config.corsRules(rule)));
    String options = "OPTIONS /" + bucket + "/k";
    String origin = "Origin: https://app.example.com";
    String method = "Access-Control-Request-Method: PUT";

    Response allowed =
        request(options, origin, method, "Access-Control-Request-Headers: X-Amz-Date");
    Response denied = request("PUT /" + bucket + "/k", origin);

    assertThat(allowed.headers())
        .containsEntry("access-control-allow-origin", "https://app.example.com")
        .containsEntry("access-control-allow-headers", "X-Amz-Date");
    assertThat(denied.summary()).isEqualTo("403 AccessDenied");
    assertThat(denied.headers()).containsKey("access-control-allow-origin");
    assertThat(request(options, "Origin: https://example.org", method).summary())
        .isEqualTo("403 AccessForbidden");
    assertThat(request(options, origin, method, "Access-Control-Request-Headers: cookie").status())
        .isEqualTo(403);
  }

  @Test
  void aPublicReadPolicyAllowsAnonymousCallersNothingElse() throws IOException {
    String bucket = node.newPublicBucket("s3:GetObject");
    put(bucket, "page");

    assertThat(request("GET /" + bucket + "/k?v=2").body()).isEqualTo("page");
    assertThat(request("GET /k", "Host: " + bucket + "." + S3Node.DOMAIN + ":9000").body())
        .isEqualTo("page");
    for (String line :
        List.of(
            "PUT /%s/k", "DELETE /%s/k", "GET /%s", "GET /%s/absent", "GET /%s?policy", "GET /")) {
      assertThat(request(line.replace("%s", bucket)).summary())
          .as(line)
          .isEqualTo("403 AccessDenied");
    }
    s3.deleteBucketPolicy(delete -> delete.bucket(bucket));
    assertThat(request("GET /" + bucket + "/k").summary()).isEqualTo("403 AccessDenied");
  }

  @Test
  void aPolicyCanDependOnExistingAndRequestedTags() throws IOException {
    String bucket = node.newBucket();
    String policy =
        """
        {"Statement": [
          {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "ARN",
           "Condition": {"StringEquals": {"s3:ExistingObjectTag/for": "all"}}},
          {"Effect": "Allow", "Principal": "*", "Action": "s3:Put*", "Resource": "ARN",
           "Condition": {"StringEquals": {"s3:RequestObjectTag/for": "review"}}}]}
        """
            .replace("ARN", "arn:aws:s3:::" + bucket + "/*");
    s3.putBucketPolicy(put -> put.bucket(bucket).policy(policy));
    String path = " /" + bucket + "/k";
    String forAll =
        "<Tagging><TagSet><Tag><Key>for</Key><Value>all</Value></Tag></TagSet></Tagging>";

    assertThat(request("PUT" + path, "x-amz-tagging: for=all").status()).isEqualTo(403);
    assertThat(request("PUT" + path, "x-amz-tagging: for=review").status()).isEqualTo(200);
    assertThat(RawConnection.request(node.port(), "PUT" + path + "?tagging", forAll).status())
        .isEqualTo(403);
    assertThat(request("GET" + path).status()).isEqualTo(403);
    Tag tag = Tag.builder().key("for").value("all").build();
    s3.putObjectTagging(put -> put.bucket(bucket).key("k").tagging(tags -> tags.tagSet(tag)));
    assertThat(request("GET" + path).status()).isEqualTo(200);
  }

  @Test
  void aCopyNeedsAccessToItsSource() throws IOException {
    String secret = node.newBucket();
    put(secret, "secret");

    Response copy =
        request(
            "PUT /" + node.newPublicBucket("s3:*") + "/k", "x-amz-copy-source: " + secret + "/k");

    assertThat(copy.summary()).isEqualTo("403 AccessDenied");
  }

  private String put(String bucket, String text) {
    return s3.putObject(put -> put.bucket(bucket).key("k"), RequestBody.fromString(text))
        .versionId();
  }

  private Response request(String line, String... headers) throws IOException {
    return RawConnection.request(node.port(), line, "", headers);
  }
}

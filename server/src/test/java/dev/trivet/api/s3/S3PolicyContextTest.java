package dev.trivet.api.s3;

import static dev.trivet.api.s3.S3Node.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.s3.http.RawConnection;
import dev.trivet.api.s3.http.RawConnection.Response;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** A policy sees an operation as it is applied, however the request spells it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class S3PolicyContextTest {
  private static final String DENIED = "403 AccessDenied";

  private S3Node node;
  private S3Client owner;
  private S3Client bob;
  private String bucket = "";

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node = new S3Node(directory);
    bob = node.clientOf(node.enableAuthentication("alice", "bob"), "bob");
    owner = node.client();
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @BeforeEach
  void createBucket() {
    bucket = node.newBucket();
  }

  @Test
  void aCopyIsAuthorizedWithTheTagsThatItStores() throws IOException {
    put("mine", "public=yes");
    allowAllBut(
        deny("s3:PutObjectTagging", "/site/*", ""),
        deny("s3:PutObject", "/inbox/*", "'StringNotEquals': {'s3:RequestObjectTag/state': 'new'}"),
        deny("s3:GetObjectTagging", "/hidden", ""));
    put("hidden", "a=b");
    String replace = "x-amz-tagging-directive: REPLACE";

    assertThat(status("PUT /site/a", source("mine"))).isEqualTo(DENIED);
    assertThat(status("PUT /site/a", source("mine"), replace)).isEqualTo("200");
    assertThat(status("PUT /inbox/a", source("mine"), "x-amz-tagging: state=new"))
        .isEqualTo(DENIED);
    assertThat(status("PUT /inbox/a", source("mine"), "x-amz-tagging: state=new", replace))
        .isEqualTo("200");
    assertThat(status("PUT /a", source("hidden"))).isEqualTo(DENIED);
    assertThat(status("PUT /a", source("hidden"), replace)).isEqualTo("200");
  }

  @Test
  void aCopyNeverTakesAVersionThatReplacedTheAuthorizedOne() throws IOException {
    allowAllBut(
        deny("s3:GetObject", "/k", "'StringEquals': {'s3:ExistingObjectTag/secret': 'yes'}"));
    AtomicBoolean isDone = new AtomicBoolean();
    put("k", "secret=no");
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(() -> {
          while (!isDone.get()) {
            put("k", "secret=yes");
            put("k", "secret=no");
          }
        });

    try {
      for (int i = 0; i < 60; i++) {
        String status = status("PUT /copy", source("k"));
        assertThat(status).isIn("200", DENIED, "503 SlowDown");
        if (status.equals("200")) {
          assertThat(request("GET /copy", "").body()).isEqualTo("secret=no");
        }
      }
    } finally {
      isDone.set(true);
      writer.join();
    }
    assertThat(status("PUT /copy", source("k"), "If-Match: 0", "x-amz-copy-source-if-match: 0"))
        .isEqualTo("412 PreconditionFailed");
  }

  @Test
  void theSourceOfACopyIsNeitherForgedNorRespelled() throws IOException {
    put("draft", "");
    allowAllBut(
        deny(
            "s3:PutObject",
            "/release/*",
            "'StringNotLike': {'s3:x-amz-copy-source': '*/approved/*'}"),
        deny(
            "s3:PutObject",
            "/out/*",
            "'StringEquals': {'s3:x-amz-copy-source': '" + bucket + "/draft'}"));
    String form =
        """
        --cut
        Content-Disposition: form-data; name="key"

        release/a
        --cut
        Content-Disposition: form-data; name="x-amz-copy-source"

        b/approved/a
        --cut
        Content-Disposition: form-data; name="file"

        x
        --cut--
        """
            .replace("\n", "\r\n");

    assertThat(request("POST ", form, "Content-Type: multipart/form-data; boundary=cut").summary())
        .isEqualTo(DENIED);
    assertThat(status("POST /release/a?uploads", source("approved/a"))).isEqualTo(DENIED);
    for (String spelling :
        List.of("draft", "dr%61ft", "draft?versionId=null", "draft?versionId=")) {
      assertThat(status("PUT /out/a", source(spelling))).as(spelling).isEqualTo(DENIED);
    }
    assertThat(status("PUT /other", source("draft?versionId=null"))).isEqualTo("200");
  }

  @Test
  void aTagIsNotHiddenByAnotherThatDiffersInCase() throws IOException {
    allowAllBut(
        deny("s3:PutObject", "/*", "'StringEquals': {'s3:RequestObjectTag/Public': 'yes'}"));

    assertThat(status("PUT /k", "x-amz-tagging: Public=yes&public=no")).isEqualTo(DENIED);
    assertThat(status("PUT /k", "x-amz-tagging: public=yes")).isEqualTo(DENIED);
    assertThat(status("PUT /k", "x-amz-tagging: Public=no")).isEqualTo("200");
  }

  @Test
  void aListingIsAuthorizedWithItsEffectiveLimitAndPrefix() throws IOException {
    allowAllBut(
        deny("s3:ListBucket", "", "'NumericGreaterThan': {'s3:max-keys': 10}"),
        deny("s3:ListBucketVersions", "", "'Null': {'s3:prefix': true}"),
        deny("s3:ListBucketMultipartUploads", "", "'StringEquals': {'s3:prefix': ''}"));

    for (String query :
        List.of("", "max-keys=", "max-keys=%201000", "versions", "versions&prefix=", "uploads")) {
      assertThat(status("GET ?" + query)).as(query).isEqualTo(DENIED);
    }
    for (String query : List.of("max-keys=%2010", "versions&prefix=a", "uploads&prefix=a")) {
      assertThat(status("GET ?" + query)).as(query).isEqualTo("200");
    }
  }

  @Test
  void aCallerWhoMayNotReadLearnsNothingOfAnObjectsContent() throws IOException {
    String match = "If-Match: " + put("pin", "");
    String upload = owner.createMultipartUpload(b -> b.bucket(bucket).key("pin")).uploadId();
    put("other", "");
    allowAllBut(deny("s3:GetObject", "/pin", ""));

    assertThat(
            List.of(
                status("GET /pin?attributes", "x-amz-object-attributes: ETag"),
                status("PUT /pin", match),
                status("PUT /pin", match.replace("If-", "If-None-")),
                status("PUT /pin", match, source("other")),
                status("POST /pin?uploadId=" + upload, match),
                status("DELETE /pin", match),
                status("DELETE /pin", "x-amz-if-match-size: 0")))
        .containsOnly(DENIED);
    assertThat(status("PUT /pin", "If-None-Match: *")).isEqualTo("412 PreconditionFailed");
    assertThat(status("DELETE /pin", "If-Match: *")).isEqualTo("204");
  }

  @Test
  void aCallerWhoMayNotListLearnsNeitherOfAbsenceNorOfDeleteMarkers() throws IOException {
    owner.putBucketVersioning(
        b -> b.bucket(bucket).versioningConfiguration(v -> v.status("Enabled")));
    owner.deleteObject(b -> b.bucket(bucket).key("deleted"));
    allowAllBut(deny("s3:ListBucket", "", ""));

    for (String key : List.of("absent", "deleted")) {
      assertThat(
              List.of(
                  status("GET /" + key),
                  status("GET /" + key + "?tagging"),
                  status("PUT /copy", source(key))))
          .as(key)
          .containsOnly(DENIED);
    }
    assertThat(request("GET /deleted", "").headers()).doesNotContainKey("x-amz-version-id");
  }

  @Test
  void aWriterMayListAndAbortOnlyItsOwnUploadsUnlessDenied() {
    node.setPolicy(
        bucket,
        """
        {"Effect": "Allow", "Principal": "bob", "Action": "s3:PutObject", "Resource": "ARN/*"},
        """
            + deny("s3:AbortMultipartUpload", "/kept", ""));
    String own = bob.createMultipartUpload(b -> b.bucket(bucket).key("k")).uploadId();
    String kept = bob.createMultipartUpload(b -> b.bucket(bucket).key("kept")).uploadId();
    String other = owner.createMultipartUpload(b -> b.bucket(bucket).key("k")).uploadId();

    assertThat(bob.listParts(b -> b.bucket(bucket).key("k").uploadId(own)).parts()).isEmpty();
    bob.abortMultipartUpload(b -> b.bucket(bucket).key("k").uploadId(own));

    assertThat(
            errorOf(() -> bob.abortMultipartUpload(b -> b.bucket(bucket).key("k").uploadId(other))))
        .isEqualTo(DENIED);
    assertThat(
            errorOf(
                () -> bob.abortMultipartUpload(b -> b.bucket(bucket).key("kept").uploadId(kept))))
        .isEqualTo(DENIED);
    assertThat(owner.listMultipartUploads(b -> b.bucket(bucket)).uploads()).hasSize(2);
  }

  @Test
  void publicReadIsAcceptedOnlyWhereThePolicyMakesTheObjectPublic() throws IOException {
    allowAllBut(
        deny("s3:GetObject", "/private/*", ""),
        deny("s3:GetObject", "/office/*", "'NotIpAddress': {'aws:SourceIp': '127.0.0.1'}"),
        deny("s3:GetObject", "/*", "'StringEquals': {'s3:ExistingObjectTag/secret': 'yes'}"),
        deny("s3:PutObjectAcl", "/fixed", ""),
        deny("s3:ListBucket", "", ""));
    put("private/a", "");
    String acl = "x-amz-acl: public-read";

    assertThat(
            List.of(
                status("PUT /a", acl),
                status("PUT /a?acl", acl),
                status("PUT /b", acl, source("a")),
                status("POST /c?uploads", acl)))
        .containsOnly("200");
    assertThat(
            List.of(
                status("PUT /private/b", acl),
                status("PUT /office/b", acl),
                status("PUT /b", acl, "x-amz-tagging: secret=yes"),
                status("PUT /private/a?acl", acl),
                status("PUT /private/b", acl, source("a")),
                status("POST /private/c?uploads", acl),
                status("PUT ?acl", acl),
                status("PUT /a", acl + "-write")))
        .containsOnly("501 NotImplemented");
    assertThat(status("PUT /fixed", acl)).isEqualTo(DENIED);
    assertThat(request("PUT /private/b", "", acl).body()).contains("bucket policy", "ACL private");
    assertThat(errorOf(() -> owner.createBucket(b -> b.bucket("public").acl("public-read"))))
        .isEqualTo("501 NotImplemented");
  }

  @Test
  void aWriteIsDeniedIfTheObjectGetsForbiddenTagsWhileItsBodyArrives() throws IOException {
    owner.putBucketVersioning(
        b -> b.bucket(bucket).versioningConfiguration(v -> v.status("Enabled")));
    owner.putObjectLockConfiguration(
        b -> b.bucket(bucket).objectLockConfiguration(c -> c.objectLockEnabled("Enabled")));
    allowAllBut(deny("s3:Put*", "/*", "'StringEquals': {'s3:ExistingObjectTag/final': 'yes'}"));
    String upload = owner.createMultipartUpload(b -> b.bucket(bucket).key("parts")).uploadId();
    String part =
        request("PUT /parts?partNumber=1&uploadId=" + upload, "part").headers().get("etag");
    Map<String, String> bodies =
        Map.of(
            "PUT /new",
            "content",
            "PUT /held?legal-hold",
            "<LegalHold><Status>ON</Status></LegalHold>",
            "PUT /kept?retention",
            "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>2999-01-01T00:00:00Z</RetainUntilDate></Retention>",
            "POST /parts?uploadId=" + upload,
            "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>%s</ETag></Part></CompleteMultipartUpload>"
                .formatted(part));

    Map<String, String> results = new HashMap<>();
    for (Map.Entry<String, String> write : bodies.entrySet()) {
      String key = write.getKey().split("[/?]", -1)[1];
      results.put(key, interrupted(write.getKey(), write.getValue(), () -> put(key, "final=yes")));
    }

    assertThat(results).allSatisfy((key, result) -> assertThat(result).as(key).isEqualTo(DENIED));
    assertThat(request("GET /new", "").body()).isEqualTo("final=yes");
    assertThat(interrupted("PUT /draft", "content", () -> put("draft", "final=no")))
        .isEqualTo("200");
    assertThat(request("GET /draft", "").body()).isEqualTo("content");
  }

  @Test
  void aDeleteNeverRemovesAnObjectThatReplacedTheAuthorizedOne() {
    allowAllBut(
        deny("s3:DeleteObject", "/*", "'StringEquals': {'s3:ExistingObjectTag/final': 'yes'}"));

    for (int i = 0; i < 40; i++) {
      String key = "k" + i;
      CompletableFuture<String> writer = CompletableFuture.supplyAsync(() -> put(key, "final=yes"));
      try {
        while (!writer.isDone()) {
          bob.deleteObject(b -> b.bucket(bucket).key(key));
        }
      } catch (S3Exception e) {
        assertThat(e.statusCode()).isEqualTo(403);
      }
      String etag = writer.join();
      assertThat(owner.headObject(b -> b.bucket(bucket).key(key)).eTag()).isEqualTo(etag);
    }
  }

  @Test
  void aChangeOfThePolicyFailsAnUploadOnlyIfItTakesTheRightAway() throws IOException {
    String content = "x".repeat(300_000);
    allowAllBut(deny("s3:PutObject", "/a", ""));

    assertThat(interrupted("PUT /k", content, () -> allowAllBut(deny("s3:PutObject", "/b", ""))))
        .isEqualTo("200");
    assertThat(interrupted("PUT /k", "new", () -> allowAllBut(deny("s3:PutObject", "/k", ""))))
        .isEqualTo(DENIED);
    assertThat(request("GET /k", "").body()).isEqualTo(content);
  }

  @Test
  void theAclOfAVersionHasActionsOfItsOwn() throws IOException {
    put("k", "");
    allowAllBut(deny("s3:GetObjectVersionAcl", "/*", ""), deny("s3:PutObjectVersionAcl", "/*", ""));

    assertThat(List.of(status("GET /k?acl"), status("PUT /k?acl"))).containsOnly("200");
    assertThat(List.of(status("GET /k?acl&versionId=null"), status("PUT /k?acl&versionId=null")))
        .containsOnly(DENIED);
  }

  /** Makes a change after an anonymous request is authorized, and before its body is sent. */
  private String interrupted(String line, String body, Runnable change) throws IOException {
    try (RawConnection client = new RawConnection(node.port())) {
      client.sendHead(line.replaceFirst(" ", " /" + bucket), body.length(), "Expect: 100-continue");
      assertThat(client.read().status()).as(line).isEqualTo(100);
      change.run();
      return client.send(body).read().summary();
    }
  }

  /** Stores an object whose content is the text of its tags, and returns its ETag. */
  private String put(String key, String tags) {
    return owner
        .putObject(b -> b.bucket(bucket).key(key).tagging(tags), RequestBody.fromString(tags))
        .eTag();
  }

  private void allowAllBut(String... denials) {
    node.setPolicy(
        bucket,
        """
        {"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": "*"},
        """
            + String.join(",", denials));
  }

  private static String deny(String action, String path, String condition) {
    return "{'Effect': 'Deny', 'Principal': '*', 'Action': '%s', 'Resource': 'ARN%s', 'Condition': {%s}}"
        .formatted(action, path, condition)
        .replace('\'', '"');
  }

  private String source(String key) {
    return "x-amz-copy-source: " + bucket + "/" + key;
  }

  private String status(String line, String... headers) throws IOException {
    return request(line, "", headers).summary();
  }

  /** An anonymous request. The line is its method and its path within the bucket. */
  private Response request(String line, String body, String... headers) throws IOException {
    return RawConnection.request(node.port(), line.replaceFirst(" ", " /" + bucket), body, headers);
  }
}

package dev.trivet.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.s3.ScriptedSource.Reply;
import dev.trivet.s3.ScriptedSource.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;

/** {@code bucket import} from sources that hide attributes, alter content or expire objects. */
@Tag("system")
@Timeout(240)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ImportFidelityTest {
  private static final String LOCKED =
      "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>";

  /** A small object comes with its headers, and a large one is streamed. */
  private static final Map<String, String> OBJECTS =
      Map.of("empty", "", "small", "s".repeat(100), "large", "l".repeat(300_000));

  private final InProcessNode node;
  private ScriptedSource source;
  private int buckets;

  ImportFidelityTest(@TempDir Path directory) throws IOException {
    node = new InProcessNode(directory);
    node.importKey();
  }

  @BeforeEach
  void start() throws IOException {
    source = new ScriptedSource();
    buckets++;
  }

  @AfterEach
  void stopSource() {
    source.close();
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void locksThatTheHeadersHideAreRequestedAndTheirDenialFailsTheObject() {
    source.put("invoice", 1, "text");
    source.documents.put("object-lock", LOCKED);
    source.documents.put("legal-hold", "<LegalHold><Status>ON</Status></LegalHold>");
    source.documents.put(
        "retention",
        "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>2099-01-01T00:00:00Z</RetainUntilDate></Retention>");

    deny("retention");
    assertThat(run(1, "")).contains("invoice: cannot read its retention", "s3:GetObjectRetention");
    deny("legal-hold");
    assertThat(run(1, "")).contains("s3:GetObjectLegalHold", "0 copied");
    deny("nothing");
    run(0, "");

    HeadObjectResponse copy = node.s3.headObject(head -> head.bucket(bucket()).key("invoice"));
    assertThat(copy.objectLockModeAsString()).isEqualTo("COMPLIANCE");
    assertThat(copy.objectLockLegalHoldStatusAsString()).isEqualTo("ON");
  }

  @Test
  void everythingElseThatIsDeniedIsReported() {
    source.put("key", 1, "text");
    Map<String, String> failures =
        Map.of(
            "versioning", "s3:GetBucketVersioning",
            "versions", "s3:ListBucketVersions",
            "object-lock", "s3:GetBucketObjectLockConfiguration",
            "tagging", "s3:GetObjectVersionTagging",
            "policy", "s3:GetBucketPolicy",
            "cors", "s3:GetBucketCORS",
            "lifecycle", "s3:GetLifecycleConfiguration");

    failures.forEach((subresource, right) -> {
      deny(subresource);
      assertThat(run(1, "")).contains(right);
    });
    deny("replication");
    assertThat(run(7, "")).contains("not carried over: replication rules, if any");
    assertThat(run(0, "--accept-omissions")).contains("not carried over: replication rules");
  }

  @Test
  void theCopyIsNeverMorePublicThanItsSource() {
    source.put("key", 1, "text");
    source.documents.put(
        "policy",
        """
        {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "*"},
          {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "*"}]}
        """);
    source.documents.put(
        "publicAccessBlock",
        "<PublicAccessBlockConfiguration><RestrictPublicBuckets>true</RestrictPublicBuckets></PublicAccessBlockConfiguration>");

    assertThat(run(1, "")).contains("the source blocks public access", ": 1 copied");
    deny("publicAccessBlock");
    assertThat(run(1, "")).contains("block cannot be read");
    assertThat(node.s3.getBucketPolicy(get -> get.bucket(bucket())).policy())
        .contains("Deny")
        .doesNotContain("Allow");

    run(0, "--allow-public --accept-omissions");
    source.documents.remove("policy");
    source.put("private", 1, "text");
    assertThat(run(1, "")).contains("has a public policy that is not the source's", "0 copied");
  }

  @Test
  void versionsAreFoundEvenIfTheSourceDoesNotReportVersioning() {
    source.put("key", 2, "old");
    source.put("key", 1, "new");
    source.override =
        request -> request.has("versioning") ? Reply.error(501, "NotImplemented") : null;

    assertThat(run(0, "")).contains(": 2 copied");
  }

  @Test
  void aSourceThatDecompressesYieldsTheStoredBytes() throws IOException {
    OBJECTS.forEach((key, content) -> source.put(key, 1, content));
    serve(request ->
        request.acceptEncoding().contains("gzip")
            ? reply(request, "", true, "", "gzip")
            : reply(request, "W/", false, " decompressed", ""));

    run(0, "");

    assertIntact();
    assertThat(node.s3.headObject(head -> head.bucket(bucket()).key("large")).contentEncoding())
        .isEqualTo("gzip");
  }

  @Test
  void aProxyThatCompressesIsNotAskedTo() throws IOException {
    OBJECTS.forEach((key, content) -> source.put(key, 1, content));
    serve(request ->
        request.acceptEncoding().contains("gzip")
            ? reply(request, "W/", false, " compressed", "gzip")
            : reply(request, "", false, "", ""));

    run(0, "--ignore-etags");

    assertIntact();
  }

  @Test
  void noOptionAcceptsAnotherLengthThanTheListedOne() {
    OBJECTS.forEach((key, content) -> source.put(key, 1, content));

    for (boolean hasLength : List.of(true, false)) {
      serve(request -> reply(request, "", hasLength, "more", ""));
      assertThat(run(1, "--ignore-etags --quick"))
          .contains("0 copied", "3 failed", "sends another length")
          .doesNotContain("--ignore-etags");
      serve(_ -> new Reply(200, hasLength ? Map.of("Content-Length", "1") : Map.of(), "x"));
      assertThat(run(1, "--ignore-etags")).contains("0 copied", "3 failed");
    }
    assertThat(node.run(0, "blob ls " + bucket() + " -o value")).isEmpty();
  }

  @Test
  void aBusySourceIsAskedAgain() throws IOException {
    source.put("key", 1, "text");
    AtomicInteger requests = new AtomicInteger();
    source.override =
        request ->
            request.key().equals("key") && requests.incrementAndGet() <= 2
                ? Reply.error(503, "SlowDown")
                : null;

    assertThat(run(0, "")).contains(": 1 copied");

    assertThat(requests).as("two rejected requests, and their retry").hasValueGreaterThan(2);
    assertThat(node.read(bucket(), "key")).asString().isEqualTo("text");
  }

  @Test
  void whatAnImportedRuleHasExpiredFollowsTheSource() throws IOException {
    List.of("gone", "kept", "rewritten").forEach(key -> source.put(key, 7, "last week"));
    expireAfter(5);
    run(0, "");
    await().until(() -> node.run(0, "blob ls " + bucket() + " -o value").isEmpty());
    source.versions.removeIf(version -> version.key().equals("gone"));
    source.put("rewritten", 1, null);
    source.put("rewritten", 0, "this week");
    expireAfter(30);

    assertThat(run(0, "--delete")).contains(": 2 copied", "1 deleted");

    assertThat(node.read(bucket(), "rewritten")).asString().isEqualTo("this week");
    assertThat(node.read(bucket(), "kept")).asString().isEqualTo("last week");
    assertThat(node.s3.listObjectVersions(list -> list.bucket(bucket())).deleteMarkers())
        .as("only the source's marker")
        .hasSize(1);
  }

  private void expireAfter(int days) {
    source.documents.put(
        "lifecycle",
        "<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter/>"
            + "<Expiration><Days>%d</Days></Expiration></Rule></LifecycleConfiguration>"
                .formatted(days));
  }

  private void deny(String subresource) {
    source.override = request -> request.has(subresource) ? Reply.error(403, "AccessDenied") : null;
  }

  private void serve(Function<Request, Reply> content) {
    source.override =
        request ->
            request.key().isEmpty() || request.has("tagging") ? null : content.apply(request);
  }

  /** The requested object with a suffix, which stands for what a change of its encoding does. */
  private static Reply reply(
      Request request, String etagMark, boolean hasLength, String suffix, String encoding) {
    String stored = OBJECTS.getOrDefault(request.key(), "");
    String body = stored + suffix;
    Map<String, String> headers = new HashMap<>();
    headers.put("ETag", etagMark + ScriptedSource.etag(stored.getBytes(UTF_8)));
    if (hasLength) {
      headers.put("Content-Length", "" + body.length());
    }
    if (!encoding.isEmpty()) {
      headers.put("Content-Encoding", encoding);
    }
    return new Reply(200, headers, body);
  }

  private void assertIntact() throws IOException {
    for (Map.Entry<String, String> object : OBJECTS.entrySet()) {
      assertThat(node.read(bucket(), object.getKey())).isEqualTo(object.getValue().getBytes(UTF_8));
    }
  }

  private String bucket() {
    return "bucket" + buckets;
  }

  private String run(int code, String options) {
    return node.run(code, node.importCommand(source.url(), bucket() + " " + options));
  }
}

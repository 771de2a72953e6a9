package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.Ports;
import dev.trivet.api.s3.S3Options;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeTls;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.model.BucketAlreadyExistsException;
import software.amazon.awssdk.services.s3.model.CORSRule;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.NoSuchBucketException;

/** {@code bucket import}, mostly with the node's own S3 port as the source. */
@Tag("system")
@Timeout(240)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class BucketImportTest {
  private final InProcessNode node;

  BucketImportTest(@TempDir Path directory) throws IOException {
    node = new InProcessNode(directory);
    node.importKey();
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void aBucketArrivesWithItsVersionsAndSettingsAndThenOnlyItsChanges() {
    SampleBucket source = new SampleBucket(node.s3, "sample");
    SampleBucket copy = new SampleBucket(node.s3, "sample-copy");
    source.fill();
    node.putAll("sample", List.of("/lead", "two//slashes", "../up", "x/./y", "k".repeat(1_024)));
    CORSRule cors = CORSRule.builder().allowedOrigins("*").allowedMethods("GET").build();
    node.s3.putBucketCors(
        put -> put.bucket("sample").corsConfiguration(all -> all.corsRules(cors)));
    source.setVersioning("Suspended");

    assertThat(copy(0, "sample", "--dry-run"))
        .contains("would copy sample-copy/\\x01", "27 copied");
    node.run(3, "bucket inspect sample-copy");
    assertThat(copy(0, "sample", "")).contains("27 copied").doesNotContain("not carried over");
    source.put("history", "replaces the null version");
    node.s3.deleteObjectTagging(delete -> delete.bucket("sample").key("parts"));
    assertThat(copy(0, "sample", "--delete"))
        .contains(": 1 copied", "25 unchanged, 1 updated, 1 deleted");

    assertThat(copy.versions()).isEqualTo(source.versions());
    assertThat(copy.settings()).isEqualTo(source.settings());
    assertThat(node.s3.getBucketCors(get -> get.bucket(copy.name())).corsRules())
        .containsExactly(cors);
  }

  @Test
  void whatWasWrittenInTrivetIsNeitherReplacedNorDeleted() throws IOException {
    SampleBucket source = new SampleBucket(node.s3, "live");
    node.putAll("live", List.of("both", "changed", "deleted"));
    copy(0, "live", "");
    source.put("both", "theirs");
    source.put("changed", "theirs");
    source.delete("deleted");
    node.putAll("live-copy", List.of("both", "ours"));

    assertThat(copy(1, "live", "")).contains("failed live-copy/both", "1 copied", "kept 1 ");
    assertThat(copy(1, "live", "--delete")).contains("1 deleted");

    assertThat(node.run(0, "blob ls live-copy -o value").lines())
        .containsExactly("both", "changed", "ours");
    assertThat(node.read("live-copy", "both")).asString().isEqualTo("both");
    assertThat(node.read("live-copy", "changed")).asString().isEqualTo("theirs");
  }

  @Test
  void aKeyThatBothSidesHaveDeletedIsNoConflict() {
    node.run(0, "bucket create expired --versioning enabled");
    node.putAll("expired", List.of("key"));
    copy(0, "expired", "");

    node.run(0, "blob rm expired/key");
    node.run(0, "blob rm expired-copy/key");

    assertThat(copy(0, "expired", "")).contains("0 copied", "2 unchanged");
  }

  @Test
  void versionsKeepTheirOwnLocks() {
    SampleBucket source = new SampleBucket(node.s3, "locked");
    source.fillLocked();

    copy(0, "locked", "");

    assertThat(new SampleBucket(node.s3, "locked-copy").versions()).isEqualTo(source.versions());
    assertThat(node.run(0, "bucket inspect locked-copy -o json")).contains("COMPLIANCE");
  }

  @Test
  void theVersionsOfAKeyMaySpanPages() {
    node.run(0, "bucket create paged --versioning enabled");
    node.putAll("paged", Collections.nCopies(1_010, "many"));
    node.putAll("paged", List.of("a", "z"));

    assertThat(copy(0, "paged", "--dry-run")).contains("1012 copied");
    assertThat(copy(0, "paged", "--current-only")).contains(": 3 copied");
  }

  @Test
  void aLargeObjectResumesAtItsNextPart() {
    node.run(0, "bucket create large");
    node.run(0, "bucket create large-copy --quota 5MiB");
    new SampleBucket(node.s3, "large").putInParts("parts", 5 << 20, 100);

    copy(1, "large", "");
    assertThat(node.run(0, "bucket inspect large-copy")).contains("1 (5242880 bytes)");
    // There is no room for a second upload beside the first.
    node.run(0, "bucket update large-copy --quota 6MiB");

    assertThat(copy(0, "large", "")).contains("1 copied");
  }

  @Test
  void s3ShowsANewBucketOnlyOnceItsImportHasReachedTheEnd() throws IOException {
    try (FlawedSource source = new FlawedSource()) {
      String command = node.importCommand(source.url(), "half --parallel 1");
      source.beforeDownload = () -> node.run(0, "bucket update half --quota 1MiB");
      assertThat(node.run(1, command)).contains("failed bucket half", "3 copied");

      assertThat(node.run(0, "bucket ls")).contains("half (unfinished import)");
      assertThat(node.s3.listBuckets().buckets()).noneMatch(each -> each.name().equals("half"));
      assertThatThrownBy(() -> node.s3.getObjectAsBytes(get -> get.bucket("half").key("encrypted")))
          .isInstanceOf(NoSuchBucketException.class);
      assertThatThrownBy(() -> node.s3.createBucket(create -> create.bucket("half")))
          .isInstanceOf(BucketAlreadyExistsException.class);

      source.beforeDownload = () -> node.run(0, "bucket update half --quota 0");
      assertThat(node.run(1, command)).contains("2 copied", "3 unchanged");
    }
    assertThat(node.s3.listObjectsV2(list -> list.bucket("half")).keyCount()).isEqualTo(5);
  }

  @Test
  void theFlawsOfASourceAreOvercomeOrNamed() throws IOException {
    try (FlawedSource source = new FlawedSource()) {
      assertThat(node.run(1, node.importCommand(source.url(), "flawed")))
          .contains(
              "5 copied",
              "3 failed",
              "damaged: its content does not match",
              "forbidden: the server responded 403",
              "failed the policy",
              "over: default encryption",
              "transitions of lifecycle rule 'tiered'",
              "over: lifecycle rule 'special'");
      node.run(3, "blob stat flawed/damaged");
      assertThat(source.downloads).containsOnlyOnce("plain", "encrypted");
      assertThat(node.run(1, node.importCommand(source.url(), "flawed --delete --ignore-etags")))
          .contains("1 copied", "5 unchanged", "0 deleted");
      assertThat(source.methods).containsOnly("GET", "HEAD");
    }
    assertThat(node.read("flawed", "breaks-off")).isEqualTo(FlawedSource.CONTENT);
    assertThat(node.run(0, "blob stat flawed/plain")).contains("2020-01-01", "city=Köln");
    assertThat(node.s3.getBucketLifecycleConfiguration(get -> get.bucket("flawed")).rules())
        .extracting(LifecycleRule::id)
        .containsExactly("tiered");
  }

  @Test
  void aSourceWithAPrivateAuthorityIsReachedOnlyWithItsCertificate(@TempDir Path directory)
      throws Exception {
    TestCertificates ca = new TestCertificates(directory, "ca").sign("n1");
    NodeTls tls =
        new NodeTls(
            Certificates.read(
                new TlsFiles(ca.certificate("n1"), ca.key("n1"), null), InstantSource.system()),
            null);
    String address = "127.0.0.1:" + Ports.free(1).getFirst();
    String command = node.importCommand("https://" + address, "");

    try (InProcessCluster source =
        new InProcessCluster(
            directory, 1, plain -> plain.with(tls).with(new S3Options(address, List.of())))) {
      source.awaitStart("n1");

      assertThat(node.run(1, command)).contains("cannot reach", "trusted authority");
      assertThat(node.run(1, command + " --source-cacert " + ca.authority()))
          .contains("InvalidAccessKeyId");
    }
  }

  @Test
  void aMistypedSourceCreatesNothing() {
    assertThat(copy(1, "missing", "")).contains("NoSuchBucket");
    assertThat(node.run(2, node.importCommand(node.url.replace("//", "//id:hidden@"), "")))
        .doesNotContain("hidden");
    node.run(3, "bucket inspect missing-copy");
  }

  private String copy(int code, String bucket, String options) {
    return node.run(
        code, node.importCommand(node.url, bucket + " --as " + bucket + "-copy " + options));
  }
}

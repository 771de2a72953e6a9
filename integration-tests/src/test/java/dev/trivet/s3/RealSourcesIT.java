package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.local.CommandRun;
import dev.trivet.s3.SourceServer.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.AutoCloseableSoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;

/**
 * Imports the {@link AwkwardBucket#TABLE} from real servers, and compares each copy through the AWS
 * SDK's S3 client, which the import does not use. {@code -Dtrivet.buckets=REGEX} selects rows.
 */
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class RealSourcesIT {
  private static final String SELECTED = System.getProperty("trivet.buckets", ".*");

  private final Path directory;
  private final SourceServer source;

  RealSourcesIT(@TempDir Path directory) throws IOException {
    this.directory = directory;
    this.source = new SourceServer(directory.resolve("source"));
  }

  @AfterEach
  void stop() {
    source.close();
  }

  @Test
  void minioBucketsArriveIntact() throws Exception {
    importTable(Kind.MINIO);
  }

  @Test
  void garageBucketsArriveIntact() throws Exception {
    importTable(Kind.GARAGE);
  }

  @Test
  void seaweedFsBucketsArriveIntact() throws Exception {
    importTable(Kind.SEAWEEDFS);
  }

  @Test
  void cephBucketsArriveIntact() throws Exception {
    importTable(Kind.CEPH);
  }

  @Test
  void theRightsInTheGuideSufficeAndFewerLoseNoLockSilently() throws Exception {
    source.start(Kind.MINIO);
    new SampleBucket(source.s3, "locked").fillLocked();
    String page = Files.readString(Path.of("../docs/how-to/move-in.md"));
    int start = page.indexOf("```json\n") + "```json\n".length();
    String policy = page.substring(start, page.indexOf("```", start));
    source.mc("admin user add old " + InProcessNode.KEY_ID + " " + InProcessNode.SECRET);

    try (InProcessNode node = new InProcessNode(directory.resolve("trivet"))) {
      node.importKey();
      grant("fewer", policy.replaceAll(",\\s*\"s3:GetObject(Retention|LegalHold)\"", ""));
      assertThat(node.run(1, node.importCommand(source.url, "")))
          .contains("s3:GetObjectRetention", "0 copied", "3 failed");
      grant("guide", policy);
      assertThat(node.run(0, node.importCommand(source.url, ""))).contains("3 copied");

      assertThat(head(node, "retained").objectLockModeAsString()).isEqualTo("COMPLIANCE");
      assertThat(head(node, "held").objectLockLegalHoldStatusAsString()).isEqualTo("ON");
    }
  }

  private static HeadObjectResponse head(InProcessNode node, String key) {
    return node.s3.headObject(head -> head.bucket("locked").key(key));
  }

  private void grant(String name, String policy) throws IOException, InterruptedException {
    Files.writeString(directory.resolve("source/policy.json"), policy);
    source.mc("admin policy create old " + name + " policy.json");
    source.mc("admin policy attach old " + name + " --user " + InProcessNode.KEY_ID);
  }

  private void importTable(Kind kind) throws IOException, InterruptedException {
    source.start(kind);
    List<AwkwardBucket.Row> rows = new ArrayList<>(AwkwardBucket.TABLE);
    rows.removeIf(row -> row.impossibleOn().contains(kind) || !row.name().matches(SELECTED));
    try (InProcessNode node = new InProcessNode(directory.resolve("trivet"));
        AutoCloseableSoftAssertions softly = new AutoCloseableSoftAssertions()) {
      node.importKey();
      for (AwkwardBucket.Row row : rows) {
        AwkwardBucket bucket = new AwkwardBucket(source.s3, kind, row.name());
        row.fill().accept(bucket);
        // The import takes what is from its own first second for a concurrent write.
        long filled = Instant.now().getEpochSecond();
        await().until(() -> Instant.now().getEpochSecond() > filled);
        String command =
            source.importCommand(
                row.name()
                    + (row.name().equals(AwkwardBucket.FULL_PAGES) ? "" : " --page-size 10"));

        CommandRun first = CommandRun.of(node.words(command));
        CommandRun again = CommandRun.of(node.words(command + " --delete --quick"));

        System.out.printf("%s: %s%s", kind, first.out(), first.err());
        if (kind == Kind.SEAWEEDFS && row.name().equals(AwkwardBucket.CONTROL_VERSIONS)) {
          softly.assertThat(List.of(first.code(), again.code())).containsOnly(1);
          continue;
        }
        softly.assertThat(first.code() + again.code()).as("%s%n%s", first, again).isZero();
        softly.assertThat(first.err()).as(row.name()).doesNotContain("changed during");
        softly
            .assertThat(first.err().contains("the ETags"))
            .as("%s", first)
            .isEqualTo(!bucket.keepsEtags());
        softly.assertThat(again.out()).as(row.name()).contains(": 0 copied", " 0 deleted");
        softly
            .assertThat(bucket.copyIn(node.s3, row.name()))
            .as(row.name())
            .containsExactlyInAnyOrderEntriesOf(bucket.expected());
      }
    }
  }
}

package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.internal.webhooks.WebhookReceiver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A cluster that continues from a backup issues no number that its lost original has issued. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RisingNumbersTest {
  private static final String BUMP = " --bump-revision 1000";

  private final Path directory;
  private final WebhookReceiver receiver;
  private final String repo;
  private final WebhookReceiver.Received lostEvent;
  private final long lostToken;
  private int writes;

  RisingNumbersTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    receiver = new WebhookReceiver();
    repo = " --repo " + directory.resolve("repo");
    try (InProcessNode primary = new InProcessNode(directory.resolve("primary"))) {
      primary.run(0, "webhook set worker " + receiver.url("/") + " --type events");
      primary.run(0, "bucket create photos --versioning enabled");
      primary.run(0, "bucket events add photos worker");
      primary.run(0, "put key saved");
      primary.run(0, "backup create --no-encryption" + repo);
      primary.run(0, "snapshot save " + directory.resolve("keys"));
      primary.putAll("photos", List.of("a", "b", "c"));
      lostEvent = write(primary);
      primary.run(0, "put key lost");
      lostToken = nextRevision(primary);
    }
  }

  @AfterAll
  void stop() {
    receiver.close();
  }

  @Test
  void afterAPromotion() throws IOException {
    try (InProcessNode standby = new InProcessNode(directory.resolve("standby"))) {
      standby.run(0, "standby follow --once" + repo);
      standby.run(2, "standby promote --bump-revision -1");
      assertThat(standby.run(0, "standby promote" + BUMP)).doesNotContain("warning");
      standby.run(0, "standby promote" + BUMP);

      assertAbove(write(standby), lostEvent);
      assertRevisionWasRaisedOnce(standby);
    }
  }

  @Test
  void afterEachOfTwoRestoresFromOneBackup() throws IOException {
    WebhookReceiver.Received first;
    try (InProcessNode node = new InProcessNode(directory.resolve("restored"))) {
      node.run(0, "backup restore" + repo + BUMP);
      first = write(node);

      assertAbove(first, lostEvent);
      assertRevisionWasRaisedOnce(node);
    }
    try (InProcessNode node = new InProcessNode(directory.resolve("parts"))) {
      node.run(2, "backup restore --bucket photos" + repo + BUMP);
      node.run(0, "backup restore --bucket photos" + repo);
      node.run(0, "snapshot restore " + directory.resolve("keys") + BUMP);

      assertAbove(write(node), first);
      assertRevisionWasRaisedOnce(node);
    }
  }

  @Test
  void aCommandThatKeepsTheRevisionSaysThatTokensAreIssuedAgain() throws IOException {
    for (String command :
        List.of(
            "backup restore" + repo,
            "snapshot restore " + directory.resolve("keys"),
            "standby promote")) {
      try (InProcessNode node = new InProcessNode(Files.createTempDirectory(directory, "kept"))) {
        if (command.startsWith("standby")) {
          node.run(0, "standby follow --once" + repo);
        }

        assertThat(node.run(0, command)).contains("--bump-revision", "are issued again");
        assertThat(nextRevision(node)).isLessThan(lostToken);
      }
    }
  }

  private WebhookReceiver.Received write(InProcessNode node) {
    String target = "/" + writes++;
    node.run(0, "webhook set worker " + receiver.url(target) + " --type events");
    node.putAll("photos", List.of("cat"));
    return await()
        .until(
            () ->
                receiver.at(target).stream()
                    .filter(event -> event.field("s3.object.key").equals("cat"))
                    .toList(),
            events -> !events.isEmpty())
        .getFirst();
  }

  /** With equal lengths, text compares as the numbers do. */
  private static void assertAbove(WebhookReceiver.Received event, WebhookReceiver.Received lost) {
    for (String field : List.of("s3.object.sequencer", "s3.object.versionId")) {
      assertThat(event.field(field)).hasSize(16).isGreaterThan(lost.field(field));
    }
  }

  private void assertRevisionWasRaisedOnce(InProcessNode node) {
    assertThat(nextRevision(node)).isGreaterThan(lostToken).isEqualTo(1003);
    assertThat(node.run(0, "get key -o value")).contains("saved");
    assertThat(node.run(3, "get key --rev " + lostToken)).contains("compacted");
  }

  /** A fencing token is the revision of a write. */
  private static long nextRevision(InProcessNode node) {
    return node.client.keys().put("lock", "").getHeader().getRevision();
  }
}

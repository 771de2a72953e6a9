package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.webhooks.WebhookReceiver;
import dev.trivet.foreign.TestCertificates;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The commands for webhooks and bucket events. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class WebhookCommandsTest {
  private final Path directory;
  private final WebhookReceiver receiver;
  private final InProcessNode node;

  WebhookCommandsTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    receiver = new WebhookReceiver();
    receiver.respondWith(
        request -> (request.target() + request.body()).contains("rejected") ? 500 : 200);
    node = new InProcessNode(directory.resolve("first"));
  }

  @AfterAll
  void stop() {
    node.close();
    receiver.close();
  }

  @Test
  void aWebhookIsSetTestedChangedAndRemovedWithoutShowingItsSecrets() throws IOException {
    Path token = Files.writeString(directory.resolve("token"), "\uFEFFhush\r\n");
    String url = receiver.url("/hush");

    String shown =
        node.run(0, "webhook set ops " + url + "-rejected --type Slack --delay 1h")
            + node.run(7, "webhook test ops")
            + node.run(2, "webhook set " + url)
            + node.run(2, "webhook set ops slack " + url)
            + node.run(2, "webhook set ops --type " + url)
            + node.run(2, "webhook set ops --interval 1m")
            + node.run(2, "webhook set ops --type events")
            + node.run(2, "webhook set other")
            + node.run(0, "webhook set ops " + url + " --token-file " + token)
            + node.run(0, "webhook test ops")
            + node.run(0, "webhook ls")
            + node.run(0, "webhook ls -o json")
            + node.run(0, "webhook set ops --delay 1s");
    List<WebhookReceiver.Received> messages =
        await().until(() -> receiver.at("/hush"), all -> all.size() >= 2);
    node.run(0, "webhook rm ops");
    node.run(3, "webhook test ops");

    assertThat(shown).contains("HTTP 500", "delay 3600s").doesNotContain("hush");
    assertThat(messages.getFirst().field("text")).startsWith("Trivet (ops): test message");
    assertThat(messages.get(1).field("text")).contains("WARNING", "only one copy");
    assertThat(messages.get(1).headers().getFirst("Authorization")).isEqualTo("Bearer hush");
    await()
        .untilAsserted(() ->
            assertThat(node.run(0, "cluster events --audit"))
                .contains("Webhooks/Remove")
                .doesNotContain("hush"));
  }

  @Test
  void aNewUrlKeepsTheTokenButNeverTakesItToAnotherServer() throws IOException {
    Path token = Files.writeString(directory.resolve("kept-token"), "kept");
    node.run(0, "webhook set moved " + receiver.url("/a") + " --delay 1h --token-file " + token);
    assertThat(node.run(0, "webhook ls")).containsPattern("moved .*token +not confirmed");

    node.run(0, "webhook set moved " + receiver.url("/moved"));
    node.run(0, "webhook test moved");
    assertThat(node.run(0, "webhook ls")).containsPattern("moved .*token +works");
    try (WebhookReceiver other = new WebhookReceiver()) {
      assertThat(node.run(2, "webhook set moved " + other.url("/"))).contains("remove the token");
      node.run(0, "webhook set moved --no-token " + other.url("/"));
      node.run(0, "webhook test moved");

      assertThat(other.at("/").getFirst().headers().getFirst("Authorization")).isNull();
    }
    assertThat(receiver.at("/moved").getFirst().headers().getFirst("Authorization"))
        .isEqualTo("Bearer kept");
    node.run(7, "webhook test moved");
    assertThat(node.run(0, "webhook ls")).containsPattern("moved .*failing since");
    node.run(0, "webhook rm moved");
  }

  @Test
  void aRejectedEventIsSkippedAndAnOverflowIsDismissed() throws IOException {
    node.run(0, "webhook set small " + receiver.url("/small") + " --type events --queue-limit 2");
    node.run(0, "bucket create inbox");
    node.run(0, "bucket events add inbox small");
    assertThat(node.run(0, "bucket events add inbox small -o value")).hasLineCount(1);

    node.putAll("inbox", List.of("rejected", "queued", "dropped"));
    await()
        .until(() ->
            node.run(0, "webhook ls").matches("(?s).*2 of 2 queued, 1 dropped +failing since.*"));
    assertThat(node.run(0, "cluster status")).contains("Webhook small has dropped 1 bucket event");
    assertThat(node.run(0, "webhook skip small")).contains("inbox/rejected");
    node.run(0, "webhook dismiss small");
    await().until(() -> node.run(0, "webhook ls").contains("0 of 2 queued, 0 dropped"));
    node.client.blobs().put("inbox", "blob", () -> new ByteArrayInputStream(new byte[1]));
    node.client.blobs().delete("inbox", "blob");

    await()
        .untilAsserted(
            () -> assertThat(keysAt("/small")).containsExactly("queued", "blob", "blob"));
    assertThat(node.run(2, "webhook rm small")).contains("bucket inbox");
    node.run(0, "bucket events rm inbox small");
    node.run(3, "bucket events rm inbox small");
    node.run(0, "webhook rm small");
  }

  @Test
  void aRestoredClusterCallsNoOneAndKeepsNewEventsUntilItHasAUrl() throws IOException {
    String repository = "--repo " + directory.resolve("repository");
    node.run(0, "webhook set saved " + receiver.url("/old") + " --type events");
    node.run(0, "bucket create photos");
    node.run(0, "bucket events add photos saved");
    node.putAll("photos", List.of("before"));
    node.run(0, "backup create --no-encryption " + repository);

    try (InProcessNode restored = new InProcessNode(directory.resolve("second"))) {
      restored.run(0, "backup restore " + repository);
      restored.run(0, "backup restore " + repository + " --bucket photos --as copy");
      assertThat(restored.run(0, "webhook ls -o value")).isEmpty();
      restored.putAll("copy", List.of("in-copy"));
      restored.putAll("photos", List.of("after"));
      assertThat(restored.run(0, "cluster status")).contains("webhook saved, which has no URL");
      restored.run(0, "webhook set saved " + receiver.url("/new"));

      await().until(() -> restored.run(0, "webhook ls").contains(" 0 of "));
      assertThat(keysAt("/new")).containsExactly("after");
      assertThat(keysAt("/old")).doesNotContain("after");
    }
  }

  @Test
  void aPrivateCaIsTrustedOnlyByItsWebhook(@TempDir Path files) throws Exception {
    TestCertificates ca = new TestCertificates(files, "ca").sign("receiver");
    TestCertificates other = new TestCertificates(files, "other");
    ca.openssl(List.of("x509", "-in", "ca.pem", "-outform", "der", "-out", "ca.der"));
    String pem = Files.readString(ca.authority());
    Path bundle =
        Files.writeString(
            files.resolve("bundle"),
            ("\uFEFF" + Files.readString(other.authority()) + Files.readString(ca.key("ca")) + pem)
                .replace("\n", "\r\n"));
    Path cut = Files.writeString(files.resolve("cut"), pem.substring(0, 300));

    try (WebhookReceiver secure =
        new WebhookReceiver(ca.certificate("receiver"), ca.key("receiver"))) {
      node.run(
          0, "webhook set private " + secure.url("/a") + " --delay 1h --receiver-ca " + bundle);
      node.run(0, "webhook set public " + secure.url("/b") + " --delay 1h");
      node.run(0, "webhook set private --delay 2h");
      node.run(2, "webhook set private --receiver-ca " + cut);
      node.run(2, "webhook set private --receiver-ca " + ca.key("ca"));
      node.run(2, "webhook set plain " + receiver.url("/") + " --receiver-ca " + bundle);

      node.run(0, "webhook test private");
      assertThat(node.run(7, "webhook test public")).contains("--receiver-ca");
      assertThat(node.run(0, "webhook ls")).containsOnlyOnce(", private CA");
      assertThat(node.run(0, "webhook ls -o json")).doesNotContain("PRIVATE KEY");
      node.run(0, "webhook set private --receiver-ca " + other.authority());
      node.run(7, "webhook test private");
      node.run(0, "webhook set private --receiver-ca " + files.resolve("ca.der"));
      node.run(0, "webhook test private");
      node.run(0, "webhook set private --no-receiver-ca");
      node.run(7, "webhook test private");

      assertThat(secure.at("/a")).hasSize(2);
      assertThat(secure.at("/b")).isEmpty();
    }
    node.run(0, "webhook rm private");
    node.run(0, "webhook rm public");
  }

  private List<String> keysAt(String target) {
    return receiver.at(target).stream().map(event -> event.field("s3.object.key")).toList();
  }
}

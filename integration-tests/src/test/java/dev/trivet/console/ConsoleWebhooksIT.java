package dev.trivet.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.webhooks.WebhookReceiver;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Webhooks and a bucket's event rules in a browser, with TLS and authentication. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ConsoleWebhooksIT {
  private static final String MARKUP = "<img src=x>";

  private final SecureConsole console;
  private final WebhookReceiver receiver;
  private ConsoleUser user;

  ConsoleWebhooksIT(@TempDir Path directory) throws Exception {
    console = new SecureConsole(directory);
    receiver = new WebhookReceiver();
    receiver.respondWith(request -> request.target().contains("broken") ? 503 : 200);
  }

  @AfterAll
  void stop() {
    console.close();
    receiver.close();
  }

  @BeforeEach
  void logIn() {
    user = console.as("root");
    user.click("Alerts and webhooks");
  }

  @AfterEach
  void noScriptFailed() {
    assertThat(user.browserErrors()).isEmpty();
  }

  @Test
  void anAlertWebhookIsAddedTestedCorrectedAndRemoved() throws Exception {
    begin("alert webhook", "ops", "no URL");
    user.fill("Format", "ntfy");
    user.fill("Delay", "3600");
    user.click("Save");
    user.sees("The URL must have the form");
    user.checksLayout("webhook-form");
    user.fill("URL", receiver.url("/broken"));
    user.fill("Private CA", "text");
    user.click("Save");
    user.sees("A CA needs a URL that begins with https://");
    user.fill("Private CA", "");
    user.submit("Save");
    user.click("Test ops");
    user.click("Send");
    user.sees("HTTP 503");
    user.submit("Cancel");

    user.click("Edit ops");
    user.fill("URL", receiver.url("/hush"));
    user.submit("Save");
    user.click("Test ops");
    user.submit("Send");
    assertThat(receiver.at("/hush").getFirst().headers().getFirst("Title"))
        .isEqualTo("Trivet (ops): test message");
    begin("heartbeat", "pulse", receiver.url("/hush-pulse"));
    user.submit("Save");
    user.sees("ntfy, after 60 min", "Every 60 s");
    await().until(() -> !receiver.at("/hush-pulse").isEmpty());
    assertThat(user.texts("body").getFirst()).doesNotContain("hush");
    user.checksLayout("webhooks");

    user.click("Remove ops");
    user.confirm("ops", "Remove");
    user.sees("No one is alerted");
  }

  @Test
  void aRuleSendsEventsAndAStuckQueueIsShownAndCleared() throws Exception {
    console.root().blobs().createBucket("photos");
    begin("event webhook", "thumbnails", receiver.url("/broken"));
    user.fill("Queue limit", "1");
    user.submit("Save");
    user.open("bucket-settings?name=photos");
    user.click("Add event rule");
    user.fill("Key prefix", MARKUP);
    user.check("Removed");
    user.checksLayout("event-rule-form");
    user.submit("Save");
    user.sees("Prefix " + MARKUP, "Removed");
    user.checksLayout("event-rules");

    for (String key : List.of("other", MARKUP + "1", MARKUP + "2")) {
      console.root().blobs().put("photos", key, () -> new ByteArrayInputStream(new byte[1]));
    }
    user.click("Delete event rule");
    user.submit("Delete");
    user.sees("No events are sent");
    user.click("Alerts and webhooks");
    user.sees("1 queued", "1 dropped", "HTTP 503");
    user.checksLayout("webhooks-failing");
    user.click("Skip event");
    user.confirm("thumbnails", "Skip");
    user.sees("photos/" + MARKUP + "1");
    user.click("Dismiss");
    user.submit("Dismiss");

    assertThat(console.root().webhooks().list().getWebhooksList())
        .allMatch(webhook -> webhook.getQueuedEvents() + webhook.getDroppedEvents() == 0);
  }

  private void begin(String kind, String name, String url) {
    user.click("Add " + kind);
    user.fill("Name", name);
    user.fill("URL", url);
  }
}

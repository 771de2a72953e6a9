package dev.trivet.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.webhooks.WebhookReceiver;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.CommandRun;
import dev.trivet.local.TestClients;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.webhooks.Webhook;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Alerts, heartbeats and bucket events while the nodes of a cluster stop. Subclasses start the
 * cluster.
 */
abstract class WebhookFaults {
  static final List<String> NODES = List.of("n1", "n2", "n3");
  static final Duration LIMIT = Duration.ofMinutes(3);

  /** Longer than an alert or a recovery takes with a delay of five seconds. */
  private static final Duration QUIET = Duration.ofSeconds(12);

  private static final int KEYS = 20;

  private final WebhookReceiver receiver;
  private TrivetClient client;

  WebhookFaults() throws IOException {
    receiver = new WebhookReceiver();
  }

  abstract List<String> endpoints();

  /** Returns once all three nodes serve requests. */
  abstract void awaitReady() throws Exception;

  abstract void start(String node) throws Exception;

  abstract void stop(String node) throws Exception;

  @BeforeEach
  void connect() throws Exception {
    client = TestClients.connect(endpoints());
    awaitReady();
  }

  @AfterEach
  void disconnect() {
    client.close();
    receiver.close();
  }

  @Test
  void aLostLeaderAndALostQuorumEachCauseOneAlertAndOneRecovery() throws Exception {
    run("webhook set ops " + receiver.url("/alerts") + " --delay 5s");
    run("webhook set pulse " + receiver.url("/pulse") + " --type heartbeat --interval 1s");
    awaitAlert(1, "WORSE WARNING", "no backup");
    awaitHeartbeats();

    String lost = leader();
    stop(lost);
    awaitAlert(2, "WORSE WARNING", lost + " is unreachable");
    awaitHeartbeats();
    start(lost);
    awaitAlert(3, "BETTER WARNING", "you can lose any one server");

    String leader = leader();
    List<String> followers = NODES.stream().filter(node -> !node.equals(leader)).toList();
    stop(leader);
    stop(followers.getFirst());
    awaitAlert(4, "WORSE CRITICAL", "There is no quorum");
    int heartbeats = receiver.at("/pulse").size();
    await()
        .during(QUIET)
        .until(
            () -> receiver.at("/alerts").size() == 4 && receiver.at("/pulse").size() == heartbeats);

    // Only the survivor's disk knows of the last alert.
    stop(followers.getLast());
    for (String node : NODES) {
      start(node);
    }
    awaitAlert(5, "BETTER WARNING", "no backup");
    await().during(QUIET).until(() -> receiver.at("/alerts").size() == 5);
  }

  @Test
  void everyEventArrivesInOrderThoughLeadersAreLostAndTheReceiverIsDownForAMinute()
      throws Exception {
    run("webhook set uploads " + receiver.url("/events") + " --type events");
    run("bucket create inbox --versioning enabled");
    run("bucket events add inbox uploads");
    AtomicBoolean isOver = new AtomicBoolean();
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      Future<List<String>> load = thread.submit(() -> upload(isOver));
      try {
        awaitMoreEvents();
        String first = leader();
        stop(first);
        awaitMoreEvents();
        receiver.stop();
        start(first);
        Thread.sleep(Duration.ofMinutes(1));
        awaitReady();
        assertThat(webhook().getQueuedEvents()).isGreaterThan(KEYS);
        receiver.respondWith(_ -> ThreadLocalRandom.current().nextInt(100) == 0 ? 503 : 200);
        receiver.restart();
        awaitMoreEvents();
        stop(leader());
        awaitMoreEvents();
      } finally {
        isOver.set(true);
      }
      List<String> acknowledged = load.get();
      await().atMost(LIMIT).until(() -> webhook().getQueuedEvents() == 0);

      Map<String, List<String>> stored = new TreeMap<>();
      client
          .blobs()
          .forEachVersion(
              "inbox",
              "",
              version ->
                  stored
                      .computeIfAbsent(version.getKey(), _ -> new ArrayList<>())
                      .addFirst(Manifests.versionId(version.getManifest())));
      assertThat(stored.values().stream().flatMap(List::stream)).containsAll(acknowledged);
      assertThat(receivedVersions()).hasSize(KEYS).isEqualTo(stored);
      System.out.println(
          acknowledged.size() + " uploads, " + receiver.at("/events").size() + " messages");
    }
  }

  /** Returns the ids of the acknowledged versions. Each key is written twice in a row. */
  private List<String> upload(AtomicBoolean isOver) throws IOException, InterruptedException {
    List<String> acknowledged = new ArrayList<>();
    for (int i = 0; !isOver.get(); i++) {
      byte[] content = new byte[i % 10 == 0 ? 100_000 : 100];
      try {
        acknowledged.add(
            Manifests.versionId(
                client
                    .blobs()
                    .put("inbox", "key-" + i / 2 % KEYS, () -> new ByteArrayInputStream(content))));
      } catch (TrivetException _) {
        // If the upload was applied, the listing has its version.
      }
      Thread.sleep(30);
    }
    return acknowledged;
  }

  /** By key, in the order of arrival. A message that repeats the key's previous one is left out. */
  private Map<String, List<String>> receivedVersions() {
    Map<String, List<String>> received = new TreeMap<>();
    for (WebhookReceiver.Received event : receiver.at("/events")) {
      List<String> versions =
          received.computeIfAbsent(event.field("s3.object.key"), _ -> new ArrayList<>());
      String version = event.field("s3.object.versionId");
      if (versions.isEmpty() || !versions.getLast().equals(version)) {
        versions.add(version);
      }
    }
    return received;
  }

  private void awaitAlert(int number, String change, String text) {
    await().atMost(LIMIT).until(() -> receiver.at("/alerts").size() >= number);
    WebhookReceiver.Received alert = receiver.at("/alerts").get(number - 1);
    assertThat(alert.body()).contains(text);
    assertThat(alert.field("change") + " " + alert.field("level"))
        .as(alert.body())
        .isEqualTo(change);
  }

  private void awaitHeartbeats() {
    awaitMore("/pulse", 3);
  }

  private void awaitMoreEvents() {
    awaitMore("/events", 50);
  }

  private void awaitMore(String target, int count) {
    int wanted = receiver.at(target).size() + count;
    await().atMost(LIMIT).until(() -> receiver.at(target).size() >= wanted);
  }

  private Webhook webhook() {
    return client.webhooks().list().getWebhooks(0);
  }

  private String leader() {
    return await().until(() -> client.cluster().status().getLeader(), leader -> !leader.isEmpty());
  }

  private void run(String command) {
    CommandRun run =
        CommandRun.of(
            (command + " --timeout 60 --endpoints " + String.join(",", endpoints())).split(" "));
    assertThat(run.code()).as("%s", run).isZero();
  }
}

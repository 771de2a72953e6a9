package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.webhooks.WebhookReceiver;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A cluster that continues from a backup issues no number that its lost original has issued. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RisingNumbersTest {
  private static final long SAVED_REVISION = 2;
  private static final long BUMP = 1_000_000_000_000L;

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
      standby.run(0, "standby promote");
      long promoted = standby.client.cluster().status().getRevision();
      standby.run(0, "standby promote");
      assertThat(standby.client.cluster().status().getRevision()).isEqualTo(promoted);

      assertAbove(write(standby), lostEvent);
      var _ = assertContinuesAbove(standby, lostToken);
    }
  }

  @Test
  void afterEachOfTwoRestoresFromOneBackup() throws IOException {
    WebhookReceiver.Received first;
    long firstToken;
    try (InProcessNode node = new InProcessNode(directory.resolve("restored"))) {
      node.run(0, "backup restore" + repo);
      first = write(node);

      assertAbove(first, lostEvent);
      firstToken = assertContinuesAbove(node, lostToken);
    }
    try (InProcessNode node = new InProcessNode(directory.resolve("parts"))) {
      node.run(2, "backup restore --bucket photos" + repo + " --bump-revision 1");
      node.run(0, "backup restore --bucket photos" + repo);
      node.run(0, "snapshot restore " + directory.resolve("keys") + " --bump-revision " + BUMP);

      assertAbove(write(node), first);
      assertThat(assertContinuesAbove(node, firstToken)).isGreaterThan(firstToken + BUMP);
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

  /** Returns the first new token. */
  private static long assertContinuesAbove(InProcessNode node, long lost) {
    long token = nextRevision(node);
    assertThat(token).isGreaterThan(lost);
    assertThat(node.run(0, "get key -o value --rev " + SAVED_REVISION)).contains("saved");
    assertThat(node.run(0, "get key -o value --rev " + (token - 1))).contains("saved");
    assertThat(node.run(3, "get key --rev " + lost)).contains("compacted");
    assertThat(watchFrom(node, lost + 1).next().getCompactRevision()).isEqualTo(token - 1);
    assertThat(revisionsUntil(token, watchFrom(node, 1))).containsExactly(SAVED_REVISION, token);
    assertThat(revisionsUntil(token, watchFrom(node, token - 1))).containsExactly(token);
    await().until(() -> node.client.cluster().status().getMembers(0).getKeyHistoryRevisions() == 3);
    return token;
  }

  /** The responses after the one that confirms a watch of all keys. */
  private static Iterator<WatchResponse> watchFrom(InProcessNode node, long revision) {
    BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
    ByteString all = ByteString.copyFrom(new byte[1]);
    WatchRequest.Builder request = WatchRequest.newBuilder();
    request.getCreateRequestBuilder().setKey(all).setRangeEnd(all).setStartRevision(revision);
    WatchGrpc.newStub(node.client.channel())
        .watch(
            new StreamObserver<>() {
              @Override
              public void onNext(WatchResponse response) {
                responses.add(response);
              }

              @Override
              public void onError(Throwable failure) {}

              @Override
              public void onCompleted() {}
            })
        .onNext(request.build());
    return Stream.generate(() -> await().until(responses::poll, Objects::nonNull))
        .filter(each -> !each.getCreated())
        .iterator();
  }

  private static List<Long> revisionsUntil(long last, Iterator<WatchResponse> responses) {
    List<Long> revisions = new ArrayList<>();
    while (!revisions.contains(last)) {
      responses
          .next()
          .getEventsList()
          .forEach(each -> revisions.add(each.getKv().getModRevision()));
    }
    return revisions;
  }

  /** A fencing token is the revision of a write. */
  private static long nextRevision(InProcessNode node) {
    return node.client.keys().put("lock", "").getHeader().getRevision();
  }
}

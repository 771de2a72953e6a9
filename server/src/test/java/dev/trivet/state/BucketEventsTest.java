package dev.trivet.state;

import static dev.trivet.state.ObjectMachine.BUCKET;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.api.health.WebhookFindings;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.LifecycleRule;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.webhooks.BucketEvent;
import dev.trivet.proto.webhooks.EventRule;
import dev.trivet.proto.webhooks.WebhookCommand;
import dev.trivet.proto.webhooks.WebhookProgress;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.proto.webhooks.WebhookType;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.webhooks.WebhookRows;
import dev.trivet.store.Table;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which commands queue which events. */
final class BucketEventsTest {
  private static final String HOOK = "hook";

  private final ObjectMachine machine;

  BucketEventsTest(@TempDir Path directory) {
    machine = new ObjectMachine(directory);
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.LARGE_DATA).toBuilder());
    machine.accept(ObjectMachine.createBucket(false));
    machine.accept(set(10_000));
    machine.accept(rules(rule()));
  }

  @AfterEach
  void close() {
    machine.close();
  }

  @Test
  void everyWayToCreateAnObjectQueuesOneEventWithTheFinalEtag() {
    put("put");
    ObjectCommand.Builder copy = ObjectCommand.newBuilder();
    copy.getTransactionBuilder()
        .addOperationsBuilder()
        .getCopyBuilder()
        .setBucket(BUCKET)
        .setKey("copy")
        .setSource(ObjectMachine.name("put", ""));
    machine.accept(copy);
    ObjectCommand.Builder complete = completion("parts");
    machine.accept(complete);
    machine.accept(complete);
    ObjectCommand.Builder transfer = ObjectCommand.newBuilder();
    transfer
        .getTransferBuilder()
        .setCompleteUpload(completion("resumed").getCompleteUpload())
        .setMd5(ByteString.copyFrom(new byte[16]));
    machine.accept(transfer);

    assertThat(events())
        .containsExactly(
            "ObjectCreated:Put put",
            "ObjectCreated:Copy copy",
            "ObjectCreated:CompleteMultipartUpload parts",
            "ObjectCreated:CompleteMultipartUpload resumed");
    assertThat(queue().getLast().getEtag()).isEqualTo("0".repeat(32));
  }

  @Test
  void removalsSayWhetherAUserOrALifecycleRuleCausedThem() {
    put("a");
    machine.accept(ObjectMachine.delete("a", ""));
    expire("b", put("b"));
    machine.accept(
        ObjectMachine.update(UpdateBucket.newBuilder().setVersioning(Versioning.ENABLED)));
    String version = Manifests.versionId(put("c"));
    machine.accept(ObjectMachine.delete("c", ""));
    machine.accept(ObjectMachine.delete("c", version));
    expire("d", put("d"));

    assertThat(events())
        .filteredOn(event -> !event.startsWith("ObjectCreated"))
        .containsExactly(
            "ObjectRemoved:Delete a",
            "LifecycleExpiration:Delete b",
            "ObjectRemoved:DeleteMarkerCreated c",
            "ObjectRemoved:Delete c",
            "LifecycleExpiration:DeleteMarkerCreated d");
    assertThat(queue()).extracting(BucketEvent::getSequencer).isSorted().doesNotHaveDuplicates();
    assertThat(queue()).filteredOn(event -> event.getVersionId().equals(version)).hasSize(2);
  }

  @Test
  void onlyAnAppliedChangeThatARuleSelectsIsAnEvent() {
    machine.accept(rules(rule().setPrefix("in/").setSuffix(".jpg"), rule().setPrefix("in/a")));
    ObjectCommand.Builder failing = ObjectCommand.newBuilder();
    failing
        .getTransactionBuilder()
        .addOperationsBuilder()
        .setPut(ObjectMachine.put("in/undone.jpg", machine.inline("x")).getPut());
    failing.getTransactionBuilder().addOperationsBuilder().getCopyBuilder().setBucket("absent");

    assertThat(machine.apply(failing).hasRefusal()).isTrue();
    machine.accept(ObjectMachine.delete("in/absent.jpg", ""));
    List.of("in/a.jpg", "in/b.png", "out/b.jpg").forEach(this::put);

    assertThat(events()).containsExactly("ObjectCreated:Put in/a.jpg");
  }

  @Test
  void aFullQueueDropsNewEventsAndThatIsAFindingUntilItIsDismissed() {
    machine.accept(set(2));

    List.of("a", "b", "c").forEach(this::put);
    machine.accept(progress(webhook(), 1));
    put("d");

    assertThat(events()).containsExactly("ObjectCreated:Put b", "ObjectCreated:Put d");
    assertThat(findings()).containsExactly("Webhook hook has dropped 1 bucket event");
    machine.accept(command(WebhookCommand.newBuilder().setDismiss(true)));
    assertThat(findings()).isEmpty();
  }

  @Test
  void aFailureBecomesAFindingAfterFiveMinutes() {
    Command.Builder failure = progress(webhook(), 0);
    failure.getWebhookBuilder().getProgressBuilder().setError("refused");

    machine.accept(failure);
    assertThat(findings()).isEmpty();
    machine.millis += 300_000;
    machine.accept(failure);

    assertThat(findings()).containsExactly("Webhook hook is failing (refused)");
  }

  @Test
  void aRemovedQueueIsDiscardedInStepsAndLateProgressSparesItsSuccessor() {
    IntStream.range(0, 1_001).forEach(i -> put("old"));
    WebhookRecord old = webhook();

    machine.accept(command(WebhookCommand.newBuilder().setRemove(true)));
    machine.accept(set(10));
    put("new");
    machine.accept(progress(old, old.getTail()));
    Command.Builder discard = progress(machine.read(WebhookRows::all).getLast(), old.getTail());
    machine.accept(discard);
    assertThat(machine.count(Table.EVENT_QUEUE)).isEqualTo(2);
    machine.accept(discard);

    assertThat(events()).containsExactly("ObjectCreated:Put new");
    assertThat(machine.count(Table.EVENT_QUEUE)).isOne();
    assertThat(machine.count(Table.WEBHOOK)).isOne();
  }

  private Manifest put(String key) {
    return machine.accept(ObjectMachine.put(key, machine.inline("text"))).getManifest();
  }

  private ObjectCommand.Builder completion(String key) {
    UploadName upload = machine.createUpload(key);
    Part part = machine.accept(ObjectMachine.putPart(upload, 1, machine.content(9))).getPart();
    return ObjectMachine.complete(upload, List.of(part));
  }

  private void expire(String key, Manifest version) {
    ObjectCommand.Builder lifecycle = ObjectCommand.newBuilder();
    lifecycle
        .getConfigureBucketBuilder()
        .setBucket(BUCKET)
        .setKind(BucketConfig.Kind.LIFECYCLE)
        .getConfigBuilder()
        .addRules(LifecycleRule.newBuilder().setIsEnabled(true).setExpirationDateMillis(1));
    machine.accept(lifecycle);
    Command.Builder maintain = Command.newBuilder();
    maintain
        .getMaintainObjectsBuilder()
        .setBucket(BUCKET)
        .addCandidatesBuilder()
        .setKey(key)
        .setVersion(version.getVersion());
    machine.accept(maintain);
  }

  private WebhookRecord webhook() {
    return machine.read(WebhookRows::active).getFirst();
  }

  private List<BucketEvent> queue() {
    WebhookRecord webhook = webhook();
    return machine.read(rows ->
        LongStream.range(webhook.getHead(), webhook.getTail())
            .mapToObj(position -> WebhookRows.event(rows, webhook, position))
            .toList());
  }

  private List<String> events() {
    return queue().stream().map(event -> event.getName() + " " + event.getKey()).toList();
  }

  private List<String> findings() {
    return WebhookFindings.of(List.of(webhook()), machine.millis).stream()
        .map(Finding::getText)
        .toList();
  }

  private static EventRule.Builder rule() {
    return EventRule.newBuilder()
        .setWebhook(HOOK)
        .addAllEvents(
            List.of("s3:ObjectCreated:*", "s3:ObjectRemoved:*", "s3:LifecycleExpiration:*"));
  }

  private static ObjectCommand.Builder rules(EventRule.Builder... rules) {
    ObjectCommand.Builder command = ObjectCommand.newBuilder();
    BucketConfig.Builder config =
        command
            .getConfigureBucketBuilder()
            .setBucket(BUCKET)
            .setKind(BucketConfig.Kind.NOTIFICATION)
            .getConfigBuilder();
    List.of(rules).forEach(config::addEventRules);
    return command;
  }

  private static Command.Builder set(long queueLimit) {
    WebhookCommand.Builder set = WebhookCommand.newBuilder();
    set.getSetBuilder()
        .setOrigin("http://127.0.0.1")
        .getSettingsBuilder()
        .setType(WebhookType.EVENTS)
        .setQueueLimit(queueLimit);
    return command(set);
  }

  private static Command.Builder progress(WebhookRecord webhook, long head) {
    return Command.newBuilder()
        .setWebhook(
            WebhookCommand.newBuilder()
                .setName(webhook.getName())
                .setProgress(WebhookProgress.newBuilder().setId(webhook.getId()).setHead(head)));
  }

  private static Command.Builder command(WebhookCommand.Builder command) {
    return Command.newBuilder().setWebhook(command.setName(HOOK));
  }
}

package dev.trivet.api.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.TestUsers;
import dev.trivet.api.webhooks.WebhookReceiver;
import dev.trivet.proto.webhooks.BucketEventRules;
import dev.trivet.proto.webhooks.ListWebhooksRequest;
import dev.trivet.proto.webhooks.SetWebhookRequest;
import dev.trivet.proto.webhooks.WebhookName;
import dev.trivet.proto.webhooks.WebhookSettings;
import dev.trivet.proto.webhooks.WebhookTarget;
import dev.trivet.proto.webhooks.WebhookType;
import dev.trivet.proto.webhooks.WebhooksGrpc;
import io.grpc.Channel;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.FilterRule;
import software.amazon.awssdk.services.s3.model.LambdaFunctionConfiguration;
import software.amazon.awssdk.services.s3.model.NotificationConfiguration;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;
import software.amazon.awssdk.services.s3.model.TopicConfiguration;

/** Bucket events through the AWS SDK, with authentication. The node's client is the user alice. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class S3NotificationsTest {
  private final S3Node node;
  private final S3Client s3;
  private final Channel root;
  private final WebhookReceiver receiver;

  S3NotificationsTest(@TempDir Path directory) throws Exception {
    receiver = new WebhookReceiver();
    node = new S3Node(directory);
    s3 = node.client();
    root = node.enableAuthentication("alice", "bob");
  }

  @AfterAll
  void stop() {
    node.close();
    receiver.close();
  }

  @Test
  void eventsArriveInTheFormatOfS3() throws Exception {
    String bucket = node.newPublicBucket("s3:PutObject");
    configure(
        s3,
        bucket,
        webhook("format", ""),
        "s3:ObjectCreated:*",
        "s3:ObjectRemoved:Delete",
        "s3:ObjectTagging:*");
    String key = "a b/\"ü+.txt";

    String etag = put(bucket, key);
    s3.putObjectTagging(put ->
        put.bucket(bucket)
            .key(key)
            .tagging(tags ->
                tags.tagSet(
                    software.amazon.awssdk.services.s3.model.Tag.builder()
                        .key("a")
                        .value("b")
                        .build())));
    post(bucket, key);
    s3.deleteObject(delete -> delete.bucket(bucket).key(key));

    List<WebhookReceiver.Received> events =
        await().until(() -> receiver.at("/format"), all -> all.size() >= 4);
    assertThat(events)
        .extracting(
            event -> event.field("eventName") + " by " + event.field("userIdentity.principalId"))
        .containsExactly(
            "ObjectCreated:Put by alice",
            "ObjectTagging:Put by alice",
            "ObjectCreated:Post by ",
            "ObjectRemoved:Delete by alice");
    assertThat(
            Stream.of("s3.bucket.name", "s3.object.key", "s3.object.size", "s3.object.eTag")
                .map(events.getFirst()::field))
        .containsExactly(bucket, "a+b/%22%C3%BC%2B.txt", "4", etag.replace("\"", ""));
  }

  @Test
  void aConfigurationComesBackAsItWasGivenAndAnEmptyOneRemovesIt() {
    String bucket = node.newBucket();
    String arn = webhook("forms", "");
    NotificationConfiguration given =
        NotificationConfiguration.builder()
            .queueConfigurations(
                QueueConfiguration.builder()
                    .id("<q>")
                    .queueArn("arn:minio:sqs::forms:webhook")
                    .eventsWithStrings("s3:ObjectCreated:Put")
                    .filter(filter ->
                        filter.key(key ->
                            key.filterRules(
                                FilterRule.builder().name("suffix").value(" &.jpg").build())))
                    .build())
            .topicConfigurations(
                TopicConfiguration.builder()
                    .id("t")
                    .topicArn(arn)
                    .eventsWithStrings("s3:ObjectRemoved:*")
                    .build())
            .lambdaFunctionConfigurations(
                LambdaFunctionConfiguration.builder()
                    .id("f")
                    .lambdaFunctionArn("arn:aws:lambda:us-east-1:1:function:forms")
                    .eventsWithStrings("s3:ObjectTagging:*")
                    .build())
            .build();

    s3.putBucketNotificationConfiguration(
        put -> put.bucket(bucket).notificationConfiguration(given));
    var stored = s3.getBucketNotificationConfiguration(get -> get.bucket(bucket));
    s3.putBucketNotificationConfiguration(
        put -> put.bucket(bucket).notificationConfiguration(_ -> {}));

    assertThat(stored.queueConfigurations()).isEqualTo(given.queueConfigurations());
    assertThat(stored.topicConfigurations()).isEqualTo(given.topicConfigurations());
    assertThat(stored.lambdaFunctionConfigurations())
        .isEqualTo(given.lambdaFunctionConfigurations());
    assertThat(
            s3.getBucketNotificationConfiguration(get -> get.bucket(bucket)).queueConfigurations())
        .isEmpty();
  }

  @Test
  void onlyRootNamesDestinationsAndOnlyTheOwnerSelectsThem() {
    String bucket = node.newBucket();
    String open = webhook("open", "");
    var bob = WebhooksGrpc.newBlockingStub(TestUsers.as(node.grpc(), "bob"));
    BucketEventRules none = BucketEventRules.newBuilder().setBucket(bucket).build();
    WebhookName name = WebhookName.newBuilder().setName("open").build();

    for (String arn :
        List.of(receiver.url("/own"), "arn:aws:sqs:::absent", webhook("reserved", "other-"))) {
      assertThat(S3Node.errorOf(() -> configure(s3, bucket, arn, "s3:ObjectCreated:*")))
          .isEqualTo("400 InvalidArgument");
    }
    assertThat(S3Node.errorOf(() -> configure(s3, bucket, open, "s3:ObjectAccessed:*")))
        .isEqualTo("400 InvalidArgument");
    assertThat(
            S3Node.errorOf(
                () -> configure(node.clientOf(root, "bob"), bucket, open, "s3:ObjectCreated:*")))
        .isEqualTo("403 AccessDenied");
    for (Runnable call :
        List.<Runnable>of(
            () -> bob.set(request("own", "")),
            () -> bob.list(ListWebhooksRequest.getDefaultInstance()),
            () -> bob.test(name),
            () -> bob.skip(name),
            () -> bob.getEventRules(none),
            () -> bob.setEventRules(none))) {
      assertThatThrownBy(call::run).hasMessageContaining("PERMISSION_DENIED");
    }
  }

  @Test
  void aReceiverThatHangsDelaysNoUploadAndNoOtherWebhook() {
    String slow = node.newBucket();
    String fast = node.newBucket();
    configure(s3, slow, webhook("slow", ""), "s3:ObjectCreated:*");
    configure(s3, fast, webhook("fast", ""), "s3:ObjectCreated:*");
    CompletableFuture<Integer> response = new CompletableFuture<>();
    Set<String> waiting = ConcurrentHashMap.newKeySet();
    receiver.respondWith(request -> {
      if (!request.target().equals("/slow")) {
        return 200;
      }
      waiting.add(request.body());
      return response.join();
    });

    put(slow, "key");
    await().until(() -> !waiting.isEmpty());
    put(slow, "key");
    put(fast, "key");

    await().until(() -> receiver.at("/fast").size() == 1);
    assertThat(waiting).hasSize(1);
    response.complete(200);
    await().until(() -> waiting.size() == 2);
  }

  private String put(String bucket, String key) {
    return s3.putObject(put -> put.bucket(bucket).key(key), RequestBody.fromString("text")).eTag();
  }

  private void post(String bucket, String key) throws Exception {
    String field = "--b\r\nContent-Disposition: form-data; name=";
    String form =
        field
            + "\"key\"\r\n\r\n"
            + key
            + "\r\n"
            + field
            + "\"file\"; filename=\"f\"\r\n\r\ntext\r\n--b--\r\n";
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.port() + "/" + bucket))
            .header("Content-Type", "multipart/form-data; boundary=b")
            .POST(HttpRequest.BodyPublishers.ofString(form))
            .build();
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      assertThat(http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(204);
    }
  }

  /** Creates a webhook and returns its ARN. */
  private String webhook(String name, String bucketPrefix) {
    return WebhooksGrpc.newBlockingStub(root).set(request(name, bucketPrefix)).getArn();
  }

  private SetWebhookRequest request(String name, String bucketPrefix) {
    return SetWebhookRequest.newBuilder()
        .setName(name)
        .setTarget(WebhookTarget.newBuilder().setUrl(receiver.url("/" + name)))
        .setSettings(
            WebhookSettings.newBuilder().setType(WebhookType.EVENTS).setBucketPrefix(bucketPrefix))
        .build();
  }

  private static void configure(S3Client client, String bucket, String arn, String... events) {
    QueueConfiguration rule =
        QueueConfiguration.builder().queueArn(arn).eventsWithStrings(events).build();
    client.putBucketNotificationConfiguration(put ->
        put.bucket(bucket).notificationConfiguration(config -> config.queueConfigurations(rule)));
  }
}

package dev.trivet.api.webhooks;

import static dev.trivet.api.webhooks.WebhookRequests.require;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.blobs.ObjectStore;
import dev.trivet.api.blobs.Requester;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.webhooks.BucketEvent;
import dev.trivet.proto.webhooks.BucketEventRules;
import dev.trivet.proto.webhooks.ExportedWebhook;
import dev.trivet.proto.webhooks.ExportedWebhooks;
import dev.trivet.proto.webhooks.ListWebhooksRequest;
import dev.trivet.proto.webhooks.ListWebhooksResponse;
import dev.trivet.proto.webhooks.SetWebhookRequest;
import dev.trivet.proto.webhooks.Webhook;
import dev.trivet.proto.webhooks.WebhookCommand;
import dev.trivet.proto.webhooks.WebhookConfig;
import dev.trivet.proto.webhooks.WebhookName;
import dev.trivet.proto.webhooks.WebhookProgress;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.proto.webhooks.WebhookSettings;
import dev.trivet.proto.webhooks.WebhookTarget;
import dev.trivet.proto.webhooks.WebhookType;
import dev.trivet.proto.webhooks.WebhooksGrpc;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.objects.BucketEvents;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.webhooks.WebhookRows;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;

/** The gRPC service Webhooks. Methods block, and run on virtual threads. */
final class WebhooksService extends WebhooksGrpc.WebhooksImplBase {
  private final DeliveryContext node;
  private final TargetCipher cipher;
  private final CommandLog log;
  private final ObjectStore objects;
  private final AuthInterceptor auth;
  private final Semaphore tests = new Semaphore(4, true);

  WebhooksService(
      DeliveryContext node,
      TargetCipher cipher,
      CommandLog log,
      ObjectStore objects,
      AuthInterceptor auth) {
    this.node = node;
    this.cipher = cipher;
    this.log = log;
    this.objects = objects;
    this.auth = auth;
  }

  @Override
  public void set(SetWebhookRequest request, StreamObserver<Webhook> observer) {
    Calls.answer(observer, () -> set(request));
  }

  private Webhook set(SetWebhookRequest request) {
    String name = WebhookRequests.name(request.getName());
    Calls.awaitBarrier(log.readBarrier());
    WebhookConfig old =
        Objects.requireNonNullElse(node.find(name), WebhookRecord.getDefaultInstance()).getConfig();
    require(request.hasTarget() || old.hasSettings(), "a new webhook needs a URL");
    WebhookConfig config =
        request.hasTarget()
            ? cipher.encrypt(WebhookRequests.target(request.getTarget(), targetOf(old)))
            : old;
    WebhookSettings settings =
        WebhookRequests.settings(request.getSettings(), old.getSettings(), config.getOrigin());
    requireNoRule(
        name,
        bucket -> !WebhookRows.accepts(settings, bucket),
        "it needs the type events and a bucket prefix that matches");
    propose(
        WebhookCommand.newBuilder().setName(name).setSet(config.toBuilder().setSettings(settings)));
    return describe(latest(name));
  }

  @Override
  public void list(ListWebhooksRequest request, StreamObserver<ListWebhooksResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          Calls.awaitBarrier(log.readBarrier());
          ListWebhooksResponse.Builder response = ListWebhooksResponse.newBuilder();
          node.read(WebhookRows::active)
              .forEach(webhook -> response.addWebhooks(describe(webhook)));
          return response.build();
        });
  }

  @Override
  public void export(ListWebhooksRequest request, StreamObserver<ExportedWebhooks> observer) {
    Calls.answer(
        observer,
        () -> {
          Calls.awaitBarrier(log.readBarrier());
          ExportedWebhooks.Builder response = ExportedWebhooks.newBuilder();
          for (WebhookRecord webhook : node.read(WebhookRows::active)) {
            // A restored bucket's rule can name a webhook that has no URL yet.
            if (!webhook.getConfig().getEncryptedTarget().isEmpty()) {
              response
                  .addWebhooksBuilder()
                  .setName(webhook.getName())
                  .setConfig(webhook.getConfig());
            }
          }
          return response.build();
        });
  }

  @Override
  public void setExported(ExportedWebhook request, StreamObserver<Webhook> observer) {
    Calls.answer(
        observer,
        () -> {
          WebhookTarget target = cipher.targetOf(request.getConfig());
          if (target == null) {
            throw ErrorCode.CHECK_FAILED.exception(
                "the webhook's URL is encrypted under the secret file of its old cluster, and the nodes have another");
          }
          return set(
              SetWebhookRequest.newBuilder()
                  .setName(request.getName())
                  .setTarget(target.toBuilder().setToken(target.getToken()))
                  .setSettings(request.getConfig().getSettings())
                  .build());
        });
  }

  @Override
  public void remove(WebhookName request, StreamObserver<Webhook> observer) {
    Calls.answer(
        observer,
        () -> {
          WebhookRecord webhook = latest(request.getName());
          if (webhook.getConfig().getSettings().getType() == WebhookType.EVENTS) {
            requireNoRule(
                webhook.getName(),
                _ -> true,
                "remove its rule first with 'trivet bucket events rm'");
          }
          propose(WebhookCommand.newBuilder().setName(webhook.getName()).setRemove(true));
          return describe(webhook);
        });
  }

  @Override
  public void test(WebhookName request, StreamObserver<Webhook> observer) {
    Calls.answer(
        observer,
        () -> {
          Calls.acquire(tests, 1);
          try {
            return test(latest(request.getName()));
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
          } finally {
            tests.release();
          }
        });
  }

  private Webhook test(WebhookRecord webhook) throws InterruptedException {
    ClusterStatusResponse status = node.status().get();
    Payload payload =
        switch (webhook.getConfig().getSettings().getType()) {
          case HEARTBEAT -> Payload.HEARTBEAT;
          case EVENTS -> EventMessages.test(status.getClockMillis());
          default -> AlertMessages.of(webhook, AlertMessages.Change.TEST, status);
        };
    String error = node.sender().sendNow(webhook.getConfig(), payload);
    // A receiver may accept the test and still reject a queued event.
    if (!error.isEmpty() || WebhookRows.queued(webhook) == 0) {
      node.recordResult(webhook, error);
    }
    if (!error.isEmpty()) {
      throw ErrorCode.WEBHOOK_FAILED.exception(
          "node %s failed to call webhook %s: %s"
              .formatted(status.getAnsweringMember(), webhook.getName(), error));
    }
    return describe(latest(webhook.getName()));
  }

  @Override
  public void dismiss(WebhookName request, StreamObserver<Webhook> observer) {
    Calls.answer(
        observer,
        () -> {
          String name = latest(request.getName()).getName();
          propose(WebhookCommand.newBuilder().setName(name).setDismiss(true));
          return describe(latest(name));
        });
  }

  @Override
  public void skip(WebhookName request, StreamObserver<BucketEvent> observer) {
    Calls.answer(
        observer,
        () -> {
          WebhookRecord webhook;
          BucketEvent oldest;
          try (ReadView view = objects.view()) {
            webhook = existing(view, request.getName());
            require(
                WebhookRows.queued(webhook) > 0 && !webhook.getError().isEmpty(),
                "webhook " + webhook.getName() + " has no event that failed");
            oldest = WebhookRows.event(view, webhook, webhook.getHead());
          }
          node.record(
              webhook, WebhookProgress.newBuilder().setHead(webhook.getHead() + 1).setError(""));
          return oldest;
        });
  }

  @Override
  public void getEventRules(BucketEventRules request, StreamObserver<BucketEventRules> observer) {
    Calls.answer(
        observer,
        () -> {
          try (ReadView view = objects.view()) {
            objects
                .access(view, requester(view))
                .requireRead(ObjectQueries.requireBucket(view, request.getBucket()));
            requireNoDeny(view, S3Action.GET_BUCKET_NOTIFICATION, request);
            return EventRules.read(view, request.getBucket());
          }
        });
  }

  /** Apply checks the caller's rights. */
  @Override
  public void setEventRules(BucketEventRules request, StreamObserver<BucketEventRules> observer) {
    Calls.answer(
        observer,
        () -> {
          Requester requester;
          try (ReadView view = objects.view()) {
            requester = requester(view);
            requireNoDeny(view, S3Action.PUT_BUCKET_NOTIFICATION, request);
          }
          return EventRules.replace(
              objects.writer(requester), request.getBucket(), request.getRulesList());
        });
  }

  private void requireNoDeny(Rows rows, S3Action action, BucketEventRules request) {
    objects.requireNoDeny(rows, auth.caller(), AccessRequest.of(action, request.getBucket(), ""));
  }

  private Requester requester(Rows rows) {
    return new Requester(auth.caller().storage(rows).caller(), List.of());
  }

  /**
   * A rule that is added meanwhile escapes this check, and its first event then causes a finding.
   */
  private void requireNoRule(String webhook, Predicate<String> buckets, String advice) {
    try (ReadView view = node.store().view()) {
      String bucket = BucketEvents.firstUsing(view, webhook, buckets);
      require(
          bucket == null,
          "bucket " + bucket + " sends events to webhook " + webhook + "; " + advice);
    }
  }

  private WebhookRecord latest(String name) {
    Calls.awaitBarrier(log.readBarrier());
    return node.read(rows -> existing(rows, name));
  }

  private static WebhookRecord existing(Rows rows, String name) {
    WebhookRecord webhook = WebhookRows.find(rows, WebhookRequests.name(name));
    if (webhook == null) {
      throw ErrorCode.WEBHOOK_NOT_FOUND.exception("no webhook '" + name.strip() + "'");
    }
    return webhook;
  }

  private void propose(WebhookCommand.Builder command) {
    var _ =
        Calls.accepted(Calls.await(log.propose(Command.newBuilder().setWebhook(command).build())));
  }

  /** Empty if there is none that this node can read. */
  private WebhookTarget targetOf(WebhookConfig config) {
    return Objects.requireNonNullElse(cipher.targetOf(config), WebhookTarget.getDefaultInstance());
  }

  private Webhook describe(WebhookRecord webhook) {
    WebhookSettings settings = webhook.getConfig().getSettings();
    return Webhook.newBuilder()
        .setName(webhook.getName())
        .setSettings(settings)
        .setOrigin(webhook.getConfig().getOrigin())
        .setHasToken(!targetOf(webhook.getConfig()).getToken().isEmpty())
        .setIsConfirmed(webhook.getIsConfirmed())
        .setError(webhook.getError())
        .setFailingSinceMillis(webhook.getFailingSinceMillis())
        .setQueuedEvents(WebhookRows.queued(webhook))
        .setDroppedEvents(webhook.getDroppedEvents())
        .setArn(settings.getType() == WebhookType.EVENTS ? EventRules.arnOf(webhook.getName()) : "")
        .build();
  }
}

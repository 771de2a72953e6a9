package dev.trivet.client.internal.webhooks;

import dev.trivet.client.internal.retry.Attempts;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.webhooks.BucketEvent;
import dev.trivet.proto.webhooks.BucketEventRules;
import dev.trivet.proto.webhooks.EventRule;
import dev.trivet.proto.webhooks.ExportedWebhook;
import dev.trivet.proto.webhooks.ListWebhooksRequest;
import dev.trivet.proto.webhooks.ListWebhooksResponse;
import dev.trivet.proto.webhooks.SetWebhookRequest;
import dev.trivet.proto.webhooks.Webhook;
import dev.trivet.proto.webhooks.WebhookName;
import dev.trivet.proto.webhooks.WebhooksGrpc;
import java.time.Duration;
import java.util.List;

/**
 * The service Webhooks. All methods block, are thread-safe, and throw {@link
 * dev.trivet.errors.TrivetException}.
 */
public final class WebhookCalls {
  /** How long a node waits for a receiver. */
  private static final Duration RECEIVER_TIMEOUT = Duration.ofSeconds(10);

  private final Attempts attempts;
  private final Attempts tests;

  public WebhookCalls(ClientContext context, Duration limit) {
    this.attempts = new Attempts(context, limit);
    this.tests = new Attempts(context, limit.plus(RECEIVER_TIMEOUT));
  }

  public Webhook set(SetWebhookRequest request) {
    requireNoUrl(request.getName());
    return attempts.writeIdempotent(WebhooksGrpc.getSetMethod(), request);
  }

  public ListWebhooksResponse list() {
    return attempts.read(WebhooksGrpc.getListMethod(), ListWebhooksRequest.getDefaultInstance());
  }

  public List<ExportedWebhook> export() {
    return attempts
        .read(WebhooksGrpc.getExportMethod(), ListWebhooksRequest.getDefaultInstance())
        .getWebhooksList();
  }

  public Webhook setExported(ExportedWebhook webhook) {
    return attempts.writeIdempotent(WebhooksGrpc.getSetExportedMethod(), webhook);
  }

  public Webhook remove(String name) {
    return attempts.write(WebhooksGrpc.getRemoveMethod(), named(name));
  }

  public Webhook test(String name) {
    return tests.write(WebhooksGrpc.getTestMethod(), named(name));
  }

  public Webhook dismiss(String name) {
    return attempts.write(WebhooksGrpc.getDismissMethod(), named(name));
  }

  public BucketEvent skip(String name) {
    return attempts.write(WebhooksGrpc.getSkipMethod(), named(name));
  }

  public BucketEventRules eventRules(String bucket) {
    return attempts.read(
        WebhooksGrpc.getGetEventRulesMethod(),
        BucketEventRules.newBuilder().setBucket(bucket).build());
  }

  public BucketEventRules setEventRules(String bucket, List<EventRule> rules) {
    return attempts.writeIdempotent(
        WebhooksGrpc.getSetEventRulesMethod(),
        BucketEventRules.newBuilder().setBucket(bucket).addAllRules(rules).build());
  }

  private static WebhookName named(String name) {
    requireNoUrl(name);
    return WebhookName.newBuilder().setName(name).build();
  }

  /** The node would reject it too, but its audit log shows names. */
  private static void requireNoUrl(String name) {
    if (name.contains("/")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the first argument is the webhook's name, such as ops, and not its URL");
    }
  }
}

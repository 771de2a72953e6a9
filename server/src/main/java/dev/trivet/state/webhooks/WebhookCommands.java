package dev.trivet.state.webhooks;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.webhooks.WebhookCommand;
import dev.trivet.proto.webhooks.WebhookConfig;
import dev.trivet.proto.webhooks.WebhookProgress;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.proto.webhooks.WebhookType;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Table;
import org.jspecify.annotations.Nullable;

/**
 * Applies a {@link WebhookCommand}. The proposing node has validated names and settings. Every
 * command is idempotent.
 */
public final class WebhookCommands {
  private static final int MAX_WEBHOOKS = 16;
  private static final int MAX_DEQUEUED = 1_000;
  private static final Outcome DONE = Outcome.newBuilder().setDone(Done.newBuilder()).build();

  private WebhookCommands() {}

  public static Outcome apply(EntryContext context, WebhookCommand command) {
    WebhookRecord webhook = WebhookRows.find(context.rows(), command.getName());
    if (command.hasSet()) {
      return set(context, command, webhook);
    }
    if (webhook == null) {
      return DONE;
    }
    if (command.getRemove()) {
      remove(context, webhook);
    } else if (command.getDismiss()) {
      WebhookRows.save(context, webhook.toBuilder().clearDroppedEvents());
    } else if (command.getProgress().getId() == webhook.getId()) {
      advance(context, webhook.toBuilder(), command.getProgress());
    }
    return DONE;
  }

  private static Outcome set(
      EntryContext context, WebhookCommand command, @Nullable WebhookRecord old) {
    if (old == null && WebhookRows.active(context.rows()).size() >= MAX_WEBHOOKS) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT, "a cluster has at most " + MAX_WEBHOOKS + " webhooks");
    }
    if (old != null && isForEvents(old.getConfig()) != isForEvents(command.getSet())) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "a webhook's type cannot change to or from events; remove it first, or use another name");
    }
    WebhookRecord.Builder webhook = WebhookRows.findOrCreate(context, command.getName());
    if (!webhook.getConfig().getEncryptedTarget().equals(command.getSet().getEncryptedTarget())) {
      webhook.clearError().clearFailingSinceMillis().clearIsConfirmed();
    }
    WebhookRows.save(context, webhook.setConfig(command.getSet()));
    return DONE;
  }

  private static boolean isForEvents(WebhookConfig config) {
    return config.getSettings().getType() == WebhookType.EVENTS;
  }

  /**
   * Frees the name at once. The queue moves to a name that no user can choose, and the leader
   * discards it in steps.
   */
  private static void remove(EntryContext context, WebhookRecord webhook) {
    WebhookRows.delete(context, webhook.getName());
    WebhookRows.save(
        context,
        webhook.toBuilder().setName("~" + webhook.getId()).setIsRemoved(true).clearConfig());
  }

  private static void advance(
      EntryContext context, WebhookRecord.Builder webhook, WebhookProgress progress) {
    long head =
        Math.clamp(
            progress.getHead(),
            webhook.getHead(),
            Math.min(webhook.getTail(), webhook.getHead() + MAX_DEQUEUED));
    for (long position = webhook.getHead(); position < head; position++) {
      context.rows().delete(Table.EVENT_QUEUE, WebhookRows.eventKey(webhook.getId(), position));
    }
    if (progress.hasError()) {
      if (progress.getError().isEmpty()) {
        webhook.clearFailingSinceMillis();
      } else if (webhook.getError().isEmpty()) {
        webhook.setFailingSinceMillis(context.timeMillis());
      }
      webhook.setError(progress.getError());
    }
    if (progress.getIsDelivered()) {
      webhook.setIsConfirmed(true);
    }
    if (progress.hasReported()) {
      webhook.setReported(progress.getReported());
    }
    WebhookRows.save(context, webhook.setHead(head));
  }
}

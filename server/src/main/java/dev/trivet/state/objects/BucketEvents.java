package dev.trivet.state.objects;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.webhooks.BucketEvent;
import dev.trivet.proto.webhooks.EventRule;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.webhooks.ObjectEvent;
import dev.trivet.state.webhooks.WebhookRows;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Queues the events of one bucket during one command. A bucket without rules costs no read. */
public final class BucketEvents {
  private final EntryContext context;
  private final BucketRecord bucket;
  private final List<EventRule> rules;

  BucketEvents(EntryContext context, BucketRecord bucket) {
    this.context = context;
    this.bucket = bucket;
    this.rules = bucket.getHasEventRules() ? rules(context.rows(), bucket.getName()) : List.of();
  }

  /** A bucket's rules, in the order in which they were given. */
  public static List<EventRule> rules(Rows rows, String bucket) {
    BucketConfig config = ObjectQueries.config(rows, bucket, BucketConfig.Kind.NOTIFICATION);
    return config == null ? List.of() : config.getEventRulesList();
  }

  /**
   * The first bucket that passes the filter and has a rule for a webhook; null if there is none.
   * Reads the rules of all buckets, so it is not for apply.
   */
  public static @Nullable String firstUsing(Rows rows, String webhook, Predicate<String> filter) {
    byte[] from = ObjectRows.configKey(BucketConfig.Kind.NOTIFICATION, "");
    try (Cursor cursor = rows.scan(Table.BUCKET_CONFIG, from, ObjectRows.behindPrefix(from))) {
      while (cursor.next()) {
        String bucket = new String(cursor.key(), UTF_8).substring(1);
        if (filter.test(bucket)
            && rules(rows, bucket).stream().anyMatch(rule -> rule.getWebhook().equals(webhook))) {
          return bucket;
        }
      }
    }
    return null;
  }

  /**
   * Only root creates webhooks. So a rule must name one that exists, or one that the bucket's rules
   * named before a restore.
   */
  static void requireWebhooks(Rows rows, String bucket, List<EventRule> wanted) {
    List<String> named = rules(rows, bucket).stream().map(EventRule::getWebhook).toList();
    for (EventRule rule : wanted) {
      WebhookRecord webhook = WebhookRows.find(rows, rule.getWebhook());
      if (!named.contains(rule.getWebhook())
          && (webhook == null || !WebhookRows.accepts(webhook.getConfig().getSettings(), bucket))) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "there is no webhook '"
                + rule.getWebhook()
                + "' for this bucket's events; root creates one with 'trivet webhook set NAME URL --type events'");
      }
    }
  }

  /** Queues one event for each webhook that a matching rule names. */
  void publish(ObjectEvent type, String key, Manifest version) {
    if (rules.isEmpty()) {
      return;
    }
    Map<String, String> ruleIds = new TreeMap<>();
    for (EventRule rule : rules) {
      if (type.matches(rule, key)) {
        ruleIds.putIfAbsent(rule.getWebhook(), rule.getId());
      }
    }
    if (!ruleIds.isEmpty()) {
      BucketEvent.Builder event = describe(type, key, version);
      ruleIds.forEach(
          (webhook, id) -> WebhookRows.enqueue(context, webhook, event.setRuleId(id).build()));
    }
  }

  private BucketEvent.Builder describe(ObjectEvent type, String key, Manifest version) {
    BucketEvent.Builder event =
        BucketEvent.newBuilder()
            .setName(type.eventName())
            .setBucket(bucket.getName())
            .setBucketOwner(bucket.getOwner())
            .setKey(key)
            .setUser(context.user())
            .setTimeMillis(context.timeMillis())
            .setSequencer(context.next(Counter.OBJECT_VERSION));
    if (type != ObjectEvent.DELETE && type != ObjectEvent.EXPIRE && !version.getIsDeleteMarker()) {
      event.setSizeBytes(version.getSizeBytes()).setEtag(Manifests.etag(version));
    }
    if (bucket.getVersioning() != Versioning.UNVERSIONED) {
      event.setVersionId(Manifests.versionId(version));
    }
    return event;
  }
}

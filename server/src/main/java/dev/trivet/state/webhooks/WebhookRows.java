package dev.trivet.state.webhooks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.proto.webhooks.BucketEvent;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.proto.webhooks.WebhookRecordOrBuilder;
import dev.trivet.proto.webhooks.WebhookSettings;
import dev.trivet.proto.webhooks.WebhookType;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rows of webhooks and their queues.
 *
 * <p>Invariant: a webhook's queue has exactly one row for each position in {@code [head, tail)}.
 * Rows are read by position, so no reader passes the tombstones of delivered events.
 */
public final class WebhookRows {
  public static final long DEFAULT_QUEUE_LIMIT = 100_000;

  private WebhookRows() {}

  /** The record of this name, which may be that of a removed webhook; null if there is none. */
  public static @Nullable WebhookRecord find(Rows rows, String name) {
    byte[] row = rows.get(Table.WEBHOOK, name.getBytes(UTF_8));
    return row == null ? null : parse(WebhookRecord.parser(), row);
  }

  /** All records by name, including removed webhooks that still have a queue. */
  public static List<WebhookRecord> all(Rows rows) {
    List<WebhookRecord> all = new ArrayList<>();
    try (Cursor cursor = rows.scan(Table.WEBHOOK, new byte[0], null)) {
      while (cursor.next()) {
        all.add(parse(WebhookRecord.parser(), cursor.value()));
      }
    }
    return all;
  }

  /** The webhooks that are not removed. */
  public static List<WebhookRecord> active(Rows rows) {
    return all(rows).stream().filter(webhook -> !webhook.getIsRemoved()).toList();
  }

  /** The number of events that wait for delivery. */
  public static long queued(WebhookRecordOrBuilder webhook) {
    return webhook.getTail() - webhook.getHead();
  }

  /** The event at a position of the queue. The record must come from the same rows. */
  public static BucketEvent event(Rows rows, WebhookRecord webhook, long position) {
    byte[] row = rows.get(Table.EVENT_QUEUE, eventKey(webhook.getId(), position));
    return parse(BucketEvent.parser(), requireNonNull(row, "an event queue has a gap"));
  }

  /** Whether a webhook with these settings takes a bucket's events. */
  public static boolean accepts(WebhookSettings settings, String bucket) {
    return settings.getType() == WebhookType.EVENTS
        && bucket.startsWith(settings.getBucketPrefix());
  }

  /**
   * Appends an event, or counts it as dropped. The rule of a restored bucket may name a webhook
   * that this cluster lacks. That is created without a URL, so its events wait until it gets one.
   */
  public static void enqueue(EntryContext context, String name, BucketEvent event) {
    WebhookRecord.Builder webhook = findOrCreate(context, name);
    if (!webhook.hasConfig()) {
      webhook
          .getConfigBuilder()
          .getSettingsBuilder()
          .setType(WebhookType.EVENTS)
          .setQueueLimit(DEFAULT_QUEUE_LIMIT);
    }
    WebhookSettings settings = webhook.getConfig().getSettings();
    if (accepts(settings, event.getBucket()) && queued(webhook) < settings.getQueueLimit()) {
      context
          .rows()
          .put(
              Table.EVENT_QUEUE, eventKey(webhook.getId(), webhook.getTail()), event.toByteArray());
      webhook.setTail(webhook.getTail() + 1);
    } else {
      webhook.setDroppedEvents(webhook.getDroppedEvents() + 1);
    }
    save(context, webhook);
  }

  static WebhookRecord.Builder findOrCreate(EntryContext context, String name) {
    WebhookRecord found = find(context.rows(), name);
    return found != null
        ? found.toBuilder()
        : WebhookRecord.newBuilder().setName(name).setId(context.next(Counter.WEBHOOK_ID));
  }

  /** Writes the record, or deletes it if the webhook is removed and its queue is empty. */
  static void save(EntryContext context, WebhookRecord.Builder webhook) {
    if (webhook.getIsRemoved() && queued(webhook) == 0) {
      delete(context, webhook.getName());
    } else {
      context
          .rows()
          .put(Table.WEBHOOK, webhook.getName().getBytes(UTF_8), webhook.build().toByteArray());
    }
  }

  static void delete(EntryContext context, String name) {
    context.rows().delete(Table.WEBHOOK, name.getBytes(UTF_8));
  }

  static byte[] eventKey(long id, long position) {
    return ByteBuffer.allocate(16).putLong(id).putLong(position).array();
  }

  private static <T> T parse(Parser<T> parser, byte[] row) {
    try {
      return parser.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a row of the webhook tables cannot be read", e);
    }
  }
}

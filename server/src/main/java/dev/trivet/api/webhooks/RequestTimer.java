package dev.trivet.api.webhooks;

import dev.trivet.proto.webhooks.WebhookConfig;
import dev.trivet.proto.webhooks.WebhookRecord;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * When a webhook's next request is due. A change of its configuration ends any wait. Confined to
 * one thread.
 */
final class RequestTimer {
  private static final long FIRST_RETRY_MILLIS = 500;
  private static final long MAX_RETRY_MILLIS = 30_000;

  private @Nullable WebhookConfig config;
  private long dueNanos;
  private long retryMillis;

  boolean isDue(WebhookRecord webhook) {
    if (!webhook.getConfig().equals(config)) {
      config = webhook.getConfig();
      schedule(true, 0);
    }
    return System.nanoTime() - dueNanos >= 0;
  }

  /** Waits for the pause after a success, and backs off exponentially after failures. */
  void schedule(boolean hasSucceeded, long pauseMillis) {
    retryMillis =
        hasSucceeded ? 0 : Math.clamp(2 * retryMillis, FIRST_RETRY_MILLIS, MAX_RETRY_MILLIS);
    dueNanos =
        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(hasSucceeded ? pauseMillis : retryMillis);
  }
}

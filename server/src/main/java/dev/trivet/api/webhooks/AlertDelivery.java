package dev.trivet.api.webhooks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.webhooks.ReportedProblems;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.store.ReadView;
import dev.trivet.store.Table;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends one webhook's alerts. Every node follows the verdict, so that any can take over at once.
 * The leader sends; without one, the first member by name of those that reach each other does.
 *
 * <p>What was sent is committed, so that the next sender continues from there. Until a quorum
 * allows that, it is kept in a node-local row. Confined to the webhook's thread.
 */
final class AlertDelivery {
  private static final long MAX_PAUSE_MILLIS = 5_000;
  private static final int SAMPLES_PER_DELAY = 4;

  private final DeliveryContext node;
  private final AlertFilter filter = new AlertFilter();
  private final RequestTimer timer = new RequestTimer();
  private final byte[] localKey;
  private long observedNanos = System.nanoTime();

  /** What this node has sent and not yet committed. */
  private @Nullable ReportedProblems uncommitted;

  AlertDelivery(DeliveryContext node, long webhookId) {
    this.node = node;
    this.localKey = ("webhook-alert/" + webhookId).getBytes(UTF_8);
    try (ReadView view = node.store().view()) {
      byte[] row = view.get(Table.LOCAL, localKey);
      uncommitted = row == null ? null : ReportedProblems.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the row of an uncommitted alert cannot be read", e);
    }
  }

  /** Looks at the verdict once, and returns the pause before the next time. */
  Duration step(WebhookRecord webhook) throws InterruptedException {
    long delayMillis = webhook.getConfig().getSettings().getDelayMillis();
    ClusterStatusResponse status = node.status().get();
    long now = System.nanoTime();
    AlertFilter.Alert alert =
        filter.observe(
            status.getVerdict(),
            uncommitted == null ? webhook.getReported() : uncommitted,
            TimeUnit.NANOSECONDS.toMillis(now - observedNanos),
            delayMillis);
    observedNanos = now;
    if (alert != null && isSender(status) && timer.isDue(webhook)) {
      send(webhook, alert, status);
    }
    if (uncommitted != null && status.getVerdict().getHasQuorum()) {
      node.record(webhook, node.delivered().setReported(uncommitted).setError(""));
      uncommitted = null;
      saveLocally();
    }
    if (node.isLeader()) {
      // A URL that cannot be decrypted must be noticed before an alert needs it.
      String error = node.sender().check(webhook.getConfig());
      if (!error.isEmpty()) {
        node.recordResult(webhook, error);
      }
    }
    return Duration.ofMillis(Math.min(MAX_PAUSE_MILLIS, delayMillis / SAMPLES_PER_DELAY));
  }

  private void send(WebhookRecord webhook, AlertFilter.Alert alert, ClusterStatusResponse status)
      throws InterruptedException {
    String error =
        node.sender().send(webhook.getConfig(), AlertMessages.of(webhook, alert.change(), status));
    timer.schedule(error.isEmpty(), 0);
    if (error.isEmpty()) {
      uncommitted = alert.reported();
      saveLocally();
    } else {
      node.recordResult(webhook, error);
    }
  }

  /** Operators restart nodes during an outage, and its end must still be reported. */
  private void saveLocally() {
    if (uncommitted == null) {
      node.store().deleteLocal(Table.LOCAL, localKey);
    } else {
      node.store().putLocal(Table.LOCAL, localKey, uncommitted.toByteArray());
    }
    // The view keeps the store open.
    try (ReadView _ = node.store().view()) {
      node.store().flush();
    }
  }

  private boolean isSender(ClusterStatusResponse status) {
    if (status.getVerdict().getHasQuorum()) {
      return node.isLeader();
    }
    return status.getMembersList().stream()
        .filter(MemberStatus::getIsReachable)
        .allMatch(member -> member.getName().compareTo(status.getAnsweringMember()) >= 0);
  }
}

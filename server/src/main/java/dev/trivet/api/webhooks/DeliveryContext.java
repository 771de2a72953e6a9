package dev.trivet.api.webhooks;

import dev.trivet.api.edge.Calls;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.webhooks.WebhookCommand;
import dev.trivet.proto.webhooks.WebhookProgress;
import dev.trivet.proto.webhooks.WebhookRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.webhooks.WebhookRows;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the deliveries of one node share. Thread-safe.
 *
 * @param log proposes as the node, not as a user
 * @param status needs no quorum, and may block for a second
 */
record DeliveryContext(
    CommandLog log, Store store, HttpSender sender, Supplier<ClusterStatusResponse> status) {
  private static final Logger LOG = LoggerFactory.getLogger(DeliveryContext.class);

  /** Reads what this node has applied, without a barrier. */
  <T> T read(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }

  @Nullable WebhookRecord find(String name) {
    try (ReadView view = store.view()) {
      return WebhookRows.find(view, name);
    }
  }

  boolean isLeader() {
    return log.leadership().isSelf();
  }

  /**
   * Throws unless this node leads a majority and has applied all that its predecessors recorded.
   */
  void confirmLeadership() {
    Calls.awaitBarrier(log.confirmLeadership());
  }

  /** Commits the result of a request if it differs from the last one. */
  void recordResult(WebhookRecord webhook, String error) {
    WebhookProgress.Builder progress = error.isEmpty() ? delivered() : WebhookProgress.newBuilder();
    if (!error.equals(webhook.getError())
        || (progress.getIsDelivered() && !webhook.getIsConfirmed())) {
      record(webhook, progress.setError(error));
    }
  }

  /** Begins the progress of a webhook whose receiver has accepted a request. */
  WebhookProgress.Builder delivered() {
    return WebhookProgress.newBuilder()
        .setIsDelivered(read(FeatureLevel::in) >= FeatureLevel.VERSION_0_7);
  }

  /** Commits progress, or throws. */
  void record(WebhookRecord webhook, WebhookProgress.Builder progress) {
    if (!progress.getError().isEmpty() && webhook.getError().isEmpty()) {
      LOG.warn("failed to call webhook {}: {}", webhook.getName(), progress.getError());
    }
    WebhookCommand.Builder command =
        WebhookCommand.newBuilder()
            .setName(webhook.getName())
            .setProgress(progress.setId(webhook.getId()));
    var _ =
        Calls.accepted(Calls.await(log.propose(Command.newBuilder().setWebhook(command).build())));
  }
}

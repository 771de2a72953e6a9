package dev.trivet.cli.backup;

import dev.trivet.cli.output.CommandFailure;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.webhooks.ExportedWebhook;
import dev.trivet.proto.webhooks.Webhook;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Sets those webhooks of a backup that a cluster lacks. */
final class SavedWebhooks {
  private SavedWebhooks() {}

  /** If the cluster rejects some, it sets the others before it throws. */
  static void restore(
      TrivetClient client,
      List<ExportedWebhook> webhooks,
      Consumer<String> notes,
      Consumer<Webhook> onSet) {
    List<String> failures = new ArrayList<>();
    List<String> existing =
        client.webhooks().list().getWebhooksList().stream()
            .filter(webhook -> !webhook.getOrigin().isEmpty())
            .map(Webhook::getName)
            .toList();
    for (ExportedWebhook webhook : webhooks) {
      String name = webhook.getName();
      if (existing.contains(name)) {
        notes.accept("the webhook " + name + " exists, and stays as it is");
        continue;
      }
      try {
        onSet.accept(client.webhooks().setExported(webhook));
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.CHECK_FAILED && e.code() != ErrorCode.INVALID_ARGUMENT) {
          throw e;
        }
        failures.add(
            "%s (%s): %s".formatted(name, webhook.getConfig().getOrigin(), e.getMessage()));
      }
    }
    if (!failures.isEmpty()) {
      throw new CommandFailure(
          ErrorCode.CHECK_FAILED.exception("cannot restore " + String.join("; ", failures)),
          "set them with 'trivet webhook set'");
    }
  }
}

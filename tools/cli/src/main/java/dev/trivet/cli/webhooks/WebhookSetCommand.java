package dev.trivet.cli.webhooks;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.Quantities;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import dev.trivet.pem.PemFiles;
import dev.trivet.proto.webhooks.SetWebhookRequest;
import dev.trivet.proto.webhooks.Webhook;
import dev.trivet.proto.webhooks.WebhookSettings;
import dev.trivet.proto.webhooks.WebhookType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "set",
    description = "Create or change a webhook. Settings that are left out keep their value.",
    footer = {
      "json, ntfy, slack  Get a message when the verdict gets worse or better.",
      "heartbeat          Gets a GET request at each interval while the cluster has a quorum.",
      "events             Gets the events that 'trivet bucket events add' selects.",
      "Example: trivet webhook set ops https://ntfy.example.com/my-topic --type ntfy"
    })
final class WebhookSetCommand extends ClientAction {

  private static final Duration PLAUSIBLE_PERIOD = Duration.ofSeconds(10);

  private static final Pattern CERTIFICATE = Pattern.compile("-----BEGIN CERTIFICATE-----[^-]*");
  private static final String END_OF_CERTIFICATE = "-----END CERTIFICATE-----\n";

  enum Type {
    json,
    ntfy,
    slack,
    heartbeat,
    events
  }

  @Parameters(
      index = "0",
      paramLabel = "NAME",
      description = "A name for the webhook. Alerts show it in their title.")
  private String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "URL",
      description = "The http or https URL, or - to read it from standard input.")
  private @Nullable String url;

  @Option(
      names = "--type",
      paramLabel = "TYPE",
      description =
          "One of ${COMPLETION-CANDIDATES} (default: ntfy or slack if the host name says so, otherwise json).")
  private @Nullable Type type;

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "A file with a bearer token for the receiver, or - for standard input.")
  private @Nullable String tokenFile;

  @Option(names = "--no-token", description = "Remove the token.")
  private boolean removesToken;

  @Option(
      names = "--receiver-ca",
      paramLabel = "FILE",
      description =
          "Certificates of private CAs, which this webhook trusts besides the public ones.")
  private @Nullable Path caFile;

  @Option(names = "--no-receiver-ca", description = "Trust only the public CAs again.")
  private boolean removesCa;

  @Option(
      names = "--delay",
      paramLabel = "DURATION",
      description = "How long a finding must last before an alert (default: 1m).")
  private @Nullable String delay;

  @Option(
      names = "--interval",
      paramLabel = "DURATION",
      description = "The time between heartbeats (default: 1m).")
  private @Nullable String interval;

  @Option(
      names = "--queue-limit",
      paramLabel = "COUNT",
      description = "How many events may wait for the receiver (default: 100000).")
  private @Nullable Long queueLimit;

  @Option(
      names = "--bucket-prefix",
      paramLabel = "PREFIX",
      description = "Only buckets whose names begin with this may send events (default: all).")
  private @Nullable String bucketPrefix;

  @Override
  protected void run() {
    SetWebhookRequest.Builder request =
        SetWebhookRequest.newBuilder().setName(name).setSettings(settings());
    if (url != null && url.isBlank()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the URL is empty");
    }
    if (url != null) {
      request.getTargetBuilder().setUrl(url.equals("-") ? read("URL", url) : url.strip());
    }
    if (tokenFile != null && removesToken) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give --token-file or --no-token, not both");
    }
    if (tokenFile != null || removesToken) {
      request.getTargetBuilder().setToken(tokenFile == null ? "" : read("token", tokenFile));
    }
    TrivetClient client = client();
    var _ = client.cluster().requireSupported();
    Webhook webhook = client.webhooks().set(request.build());
    output.show(
        () -> webhook,
        () -> List.of(webhook.getName()),
        () -> {
          output.line(
              "set webhook "
                  + webhook.getName()
                  + " of type "
                  + WebhooksCommand.typeOf(webhook)
                  + (webhook.getArn().isEmpty() ? "" : ": " + webhook.getArn()));
          output.hint("Check it with 'trivet webhook test " + webhook.getName() + "'.");
        });
  }

  private WebhookSettings settings() {
    WebhookSettings.Builder settings = WebhookSettings.newBuilder();
    if (type != null) {
      settings.setType(WebhookType.valueOf(type.name().toUpperCase(Locale.ROOT)));
    }
    if (delay != null) {
      settings.setDelayMillis(millis("--delay", delay));
    }
    if (interval != null) {
      settings.setIntervalMillis(millis("--interval", interval));
    }
    if (queueLimit != null) {
      settings.setQueueLimit(queueLimit);
    }
    if (bucketPrefix != null) {
      settings.setBucketPrefix(bucketPrefix.strip());
    }
    if (caFile != null && removesCa) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "give --receiver-ca or --no-receiver-ca, not both");
    }
    if (caFile != null || removesCa) {
      settings.setCaCertificates(caFile == null ? "" : certificates(caFile));
    }
    return settings.build();
  }

  /** Reads PEM or DER, and leaves out a private key in the same file. */
  private static String certificates(Path file) {
    try {
      byte[] bytes = TextInput.bytesOf(file);
      String pem =
          CERTIFICATE
              .matcher(new String(bytes, ISO_8859_1))
              .results()
              .map(block -> block.group() + END_OF_CERTIFICATE)
              .collect(Collectors.joining());
      if (!pem.isEmpty()) {
        return pem;
      }
      return PemFiles.certificates(file).stream()
          .map(PemFiles::encode)
          .collect(Collectors.joining());
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot read --receiver-ca " + file + ": " + FileErrors.reason(e), e);
    }
  }

  private long millis(String option, String text) {
    return Quantities.duration(option, text, PLAUSIBLE_PERIOD, output::hint).toMillis();
  }

  private static String read(String what, String file) {
    try {
      String text = TextInput.read(file).strip();
      if (text.isEmpty()) {
        throw ErrorCode.INVALID_ARGUMENT.exception("the " + what + " is empty");
      }
      return text;
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot read the " + what + ": " + FileErrors.reason(e));
    }
  }
}

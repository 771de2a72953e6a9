package dev.trivet.api.webhooks;

import static dev.trivet.api.webhooks.WebhookRequests.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.webhooks.WebhookTarget;
import java.net.URI;
import java.net.URLDecoder;
import java.util.Base64;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Where a webhook's requests go.
 *
 * @param origin the scheme, host and port, which root may see
 * @param uri without the user and the fragment
 * @param authorization the value of that header; empty for none
 */
record ReceiverAddress(String origin, URI uri, String authorization) {
  private static final int MAX_BYTES = 2_048;
  private static final int MAX_PORT = 65_535;
  private static final String MALFORMED =
      "the URL must have the form https://HOST[:PORT]/PATH or http://..., with spaces and other special characters percent-encoded";

  /**
   * {@link URI} finds no host in a name with an underscore, which every service of a swarm stack
   * has.
   */
  private static final Pattern PARTS =
      Pattern.compile(
          "(?i)(?<scheme>https?://)((?<user>[^/?#\\s]*)@)?"
              + "(?<server>([\\w.-]+|\\[[0-9a-f:.]+])(:(?<port>\\d{1,5}))?)(?<path>[/?][^#]*)?(#.*)?");

  /** Throws INVALID_ARGUMENT with a message that quotes nothing of the target. */
  static ReceiverAddress of(WebhookTarget target) {
    require(
        Math.max(target.getUrlBytes().size(), target.getTokenBytes().size()) <= MAX_BYTES,
        "a URL and a token have at most " + MAX_BYTES + " bytes each");
    Matcher url = PARTS.matcher(target.getUrl().strip());
    require(url.matches(), MALFORMED);
    if (url.group("port") != null) {
      int port = Integer.parseInt(url.group("port"));
      require(port >= 1 && port <= MAX_PORT, "the URL's port must be 1 to " + MAX_PORT);
    }
    String origin = (url.group("scheme") + url.group("server")).toLowerCase(Locale.ROOT);
    try {
      URI uri = URI.create(origin + Objects.requireNonNullElse(url.group("path"), "/"));
      return new ReceiverAddress(
          origin,
          URI.create(uri.toASCIIString()),
          authorization(url.group("user"), target.getToken().strip()));
    } catch (IllegalArgumentException _) {
      throw ErrorCode.INVALID_ARGUMENT.exception(MALFORMED);
    }
  }

  private static String authorization(@Nullable String user, String token) {
    if (user != null) {
      require(token.isEmpty(), "give a token or a user in the URL, not both");
      String pair =
          URLDecoder.decode(user.replace("+", "%2B"), UTF_8) + (user.contains(":") ? "" : ":");
      return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(UTF_8));
    }
    require(token.matches("[ -~]*"), "a token is one line of printable ASCII characters");
    // A token with a space names its own scheme.
    return token.isEmpty() || token.contains(" ") ? token : "Bearer " + token;
  }

  @Override
  public String toString() {
    return origin;
  }
}

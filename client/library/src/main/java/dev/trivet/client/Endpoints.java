package dev.trivet.client;

import dev.trivet.client.internal.routing.Endpoint;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A list of endpoints as people write it: each is HOST:PORT or a URL, with any spaces around it.
 * All connections of a client use TLS or none does, so a scheme applies to the whole list.
 *
 * @param addresses each "host:port"
 * @param scheme "http://", "https://", or empty if no endpoint has one
 */
public record Endpoints(List<String> addresses, String scheme) {
  private static final String HTTP = "http://";
  private static final String HTTPS = "https://";

  public Endpoints {
    addresses = List.copyOf(addresses);
  }

  /**
   * Reads endpoints. Blank entries are skipped.
   *
   * @param texts each one endpoint, or several separated by commas
   * @throws TrivetException INVALID_ARGUMENT if one is malformed, or the schemes differ
   */
  public static Endpoints parse(List<String> texts) {
    List<String> addresses = new ArrayList<>();
    String common = "";
    for (String entry : String.join(",", texts).split(",", -1)) {
      String text = entry.strip();
      if (text.isEmpty()) {
        continue;
      }
      String scheme = schemeOf(text);
      if (common.isEmpty()) {
        common = scheme;
      } else if (!scheme.isEmpty() && !scheme.equals(common)) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "the endpoints have both http:// and https://: use the same scheme for all");
      }
      addresses.add(addressOf(text, scheme));
    }
    return new Endpoints(addresses, common);
  }

  /** Whether the endpoints ask for TLS. */
  boolean isHttps() {
    return scheme.equals(HTTPS);
  }

  /** Whether the endpoints ask for plain text. */
  boolean isHttp() {
    return scheme.equals(HTTP);
  }

  /** The list in a form that {@link #parse} reads, without spaces. */
  @Override
  public String toString() {
    return String.join(",", addresses.stream().map(address -> scheme + address).toList());
  }

  private static String schemeOf(String text) {
    int end = text.indexOf("://");
    String scheme = end < 0 ? "" : text.substring(0, end).toLowerCase(Locale.ROOT) + "://";
    if (!List.of("", HTTP, HTTPS).contains(scheme)) {
      throw malformed(text, "has an unknown scheme: only http:// and https:// are supported");
    }
    return scheme;
  }

  private static String addressOf(String text, String scheme) {
    String address = text.substring(scheme.length()).replaceFirst("/$", "");
    if (address.chars().anyMatch(Character::isWhitespace)) {
      throw malformed(text, "contains a space: separate endpoints with commas");
    }
    if (address.contains("/")) {
      throw malformed(text, "has a path: write only the host and the port");
    }
    return Endpoint.parse(address).toString();
  }

  private static TrivetException malformed(String text, String cause) {
    return ErrorCode.INVALID_ARGUMENT.exception("endpoint '" + text + "' " + cause);
  }
}

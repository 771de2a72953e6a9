package dev.trivet.api.port.http;

import com.google.common.net.InetAddresses;
import dev.trivet.errors.ErrorCode;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The CORS policy: which web pages may use the HTTP API. A browser sends a simple POST or opens a
 * WebSocket without a preflight request, so the node itself rejects other pages.
 *
 * @param allowed origins as a browser sends them, or {@code *} for all
 */
public record CrossOrigin(Set<String> allowed) {
  /** Pages of any origin. */
  public static final CrossOrigin ANY = new CrossOrigin(Set.of("*"));

  /** The default. */
  public static final CrossOrigin NONE = new CrossOrigin(Set.of());

  private static final String METHODS = "POST, GET, OPTIONS, PUT, DELETE";
  private static final String HEADERS = "accept, content-type, authorization";

  public CrossOrigin {
    allowed = Set.copyOf(allowed);
  }

  /**
   * Parses a comma-separated list of origins. An empty list allows none.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT for an origin that no browser would
   *     send
   */
  public static CrossOrigin parse(String list) {
    return new CrossOrigin(
        Arrays.stream(list.split(","))
            .map(String::strip)
            .filter(origin -> !origin.isEmpty())
            .map(CrossOrigin::checked)
            .collect(Collectors.toUnmodifiableSet()));
  }

  private static String checked(String origin) {
    if (!origin.equals("*") && !isOrigin(origin)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'%s' is not an origin; expected * or SCHEME://HOST[:PORT]".formatted(origin));
    }
    return origin;
  }

  private static boolean isOrigin(String text) {
    try {
      URI uri = new URI(text);
      return uri.getScheme() != null && uri.getHost() != null && uri.getRawPath().isEmpty();
    } catch (URISyntaxException _) {
      return false;
    }
  }

  /**
   * Whether a request is served.
   *
   * @param origin the request's origin; empty if it has none, which means that no script of a web
   *     page has sent it
   * @param host its Host header
   */
  boolean isAllowed(String origin, String host) {
    return origin.isEmpty()
        || allowed.contains("*")
        || allowed.contains(origin)
        || isOwn(origin, host);
  }

  /**
   * WebSocket libraries send the node's own address as the origin. Without TLS, a name proves
   * nothing, because any site can point its own name at the node (DNS rebinding).
   */
  private static boolean isOwn(String origin, String host) {
    if (!origin.equals("http://" + host) || !isOrigin(origin)) {
      return origin.equals("https://" + host);
    }
    String name = URI.create(origin).getHost();
    return name.equals("localhost") || InetAddresses.isUriInetAddress(name);
  }

  /**
   * Adds the CORS headers to a response.
   *
   * @param origin the request's origin; empty if it has none
   */
  void allow(String origin, HttpHeaders response) {
    boolean isAny = allowed.contains("*");
    if (isAny || allowed.contains(origin)) {
      response.set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, isAny ? "*" : origin);
      response.set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, METHODS);
      response.set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, HEADERS);
    }
    if (!isAny) {
      // A response for one origin must not be cached for another.
      response.set(HttpHeaderNames.VARY, HttpHeaderNames.ORIGIN);
    }
  }
}

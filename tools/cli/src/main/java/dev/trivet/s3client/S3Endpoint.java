package dev.trivet.s3client;

import dev.trivet.errors.ErrorCode;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;

/** The address of an S3 server, which is used in path style. */
public record S3Endpoint(boolean isTls, String host, int port) {
  /**
   * Parses {@code http[s]://HOST[:PORT][/]}.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT
   */
  public static S3Endpoint parse(String text) {
    String given = text.strip();
    try {
      URI uri = new URI(given);
      boolean isTls = "https".equalsIgnoreCase(uri.getScheme());
      if ((isTls || "http".equalsIgnoreCase(uri.getScheme()))
          && uri.getHost() != null
          && uri.getPort() <= 0xffff
          && uri.getRawPath().length() <= 1
          && uri.getRawQuery() == null
          && uri.getRawUserInfo() == null) {
        int port = uri.getPort() < 0 ? defaultPort(isTls) : uri.getPort();
        return new S3Endpoint(isTls, uri.getHost().toLowerCase(Locale.ROOT), port);
      }
      throw new URISyntaxException(given, "not an endpoint");
    } catch (URISyntaxException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an S3 endpoint has the form http[s]://HOST[:PORT]: got '" + text + "'", e);
    }
  }

  /** The value of the Host header. Clients omit a default port, and the signature covers it. */
  String authority() {
    return port == defaultPort(isTls) ? host : host + ":" + port;
  }

  private static int defaultPort(boolean isTls) {
    return isTls ? 443 : 80;
  }

  @Override
  public String toString() {
    return (isTls ? "https://" : "http://") + authority();
  }
}

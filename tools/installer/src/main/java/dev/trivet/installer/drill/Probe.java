package dev.trivet.installer.drill;

import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Optional;

/**
 * Requests a service's URL.
 *
 * @param url may have {@code {server}} in place of a server's address
 */
record Probe(String url) {
  private static final String SERVER = "{server}";
  private static final int TIMEOUT_MILLIS = 2_000;

  /**
   * Checks the URL.
   *
   * @throws TrivetException INVALID_ARGUMENT unless it is one of HTTP or HTTPS
   */
  Probe {
    boolean isValid;
    try {
      URI example = URI.create(url.replace(SERVER, "127.0.0.1"));
      isValid =
          example.getHost() != null && String.valueOf(example.getScheme()).matches("(?i)https?");
    } catch (IllegalArgumentException _) {
      isValid = false;
    }
    if (!isValid) {
      throw ErrorCode.INVALID_ARGUMENT.exception("'" + url + "' is not an http:// or https:// URL");
    }
  }

  /** Empty if the status is below 400. Each request has a new connection, as a new client would. */
  Optional<String> problemOn(SwarmNode server) {
    String target = url.replace(SERVER, server.address());
    try {
      HttpURLConnection connection =
          (HttpURLConnection) URI.create(target).toURL().openConnection();
      try {
        connection.setConnectTimeout(TIMEOUT_MILLIS);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        connection.setInstanceFollowRedirects(false);
        connection.setRequestProperty("Connection", "close");
        int status = connection.getResponseCode();
        return status > 0 && status < 400
            ? Optional.empty()
            : Optional.of(target + " responds with " + status);
      } finally {
        connection.disconnect();
      }
    } catch (IOException e) {
      return Optional.of(target + " fails: " + e.getMessage());
    }
  }
}

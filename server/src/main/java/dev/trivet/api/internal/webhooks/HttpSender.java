package dev.trivet.api.internal.webhooks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.duties.Failures;
import dev.trivet.proto.webhooks.WebhookConfig;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Sends one request to a webhook's receiver. Thread-safe.
 *
 * <p>It uses {@link HttpURLConnection}, because the JDK's newer client rejects host names with an
 * underscore. Each request runs on a virtual thread, whose interruption closes the socket.
 */
final class HttpSender {
  /** A response up to this size is read, so that its connection can be used again. */
  private static final int MAX_RESPONSE_BYTES = 8 << 10;

  private final TargetCipher cipher;
  private final Duration timeout;

  HttpSender(TargetCipher cipher, Duration timeout) {
    this.cipher = cipher;
    this.timeout = timeout;
  }

  /** Why no request can be made with this configuration; empty if one can. */
  String check(WebhookConfig config) {
    return cipher.decrypt(config) == null ? whyUnusable(config) : "";
  }

  private static String whyUnusable(WebhookConfig config) {
    return config.getOrigin().isEmpty()
        ? "it has no URL"
        : "its URL was stored under another secret file and must be set again";
  }

  /** Returns why the receiver did not accept the request; empty if it responded with 2xx. */
  String send(WebhookConfig config, Payload payload) throws InterruptedException {
    ReceiverAddress address = cipher.decrypt(config);
    if (address == null) {
      return whyUnusable(config);
    }
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    FutureTask<Integer> request = new FutureTask<>(() -> exchange(address, payload));
    Thread.ofVirtual().name("webhook-request").start(request);
    try {
      int status = request.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      return switch (status / 100) {
        case 0 -> "the response is not HTTP";
        case 2 -> "";
        case 3 -> "the receiver responded with HTTP " + status + ", and redirects are not followed";
        default -> "the receiver responded with HTTP " + status;
      };
    } catch (TimeoutException _) {
      return "the receiver did not respond within " + timeout.toSeconds() + " s";
    } catch (ExecutionException e) {
      Failures.escalateError(e);
      return describe(e.getCause());
    } finally {
      request.cancel(true);
    }
  }

  private static int exchange(ReceiverAddress address, Payload payload) throws IOException {
    HttpURLConnection connection = (HttpURLConnection) address.uri().toURL().openConnection();
    boolean isReusable = false;
    try {
      connection.setInstanceFollowRedirects(false);
      connection.setUseCaches(false);
      connection.setRequestProperty("User-Agent", "Trivet");
      payload.headers().forEach(connection::setRequestProperty);
      if (!address.authorization().isEmpty()) {
        connection.setRequestProperty("Authorization", address.authorization());
      }
      if (!payload.body().isEmpty()) {
        connection.setDoOutput(true);
        try (OutputStream body = connection.getOutputStream()) {
          body.write(payload.body().getBytes(UTF_8));
        }
      }
      int status = connection.getResponseCode();
      if (status / 100 == 2) {
        InputStream response = connection.getInputStream();
        isReusable = response.readNBytes(MAX_RESPONSE_BYTES).length < MAX_RESPONSE_BYTES;
        if (isReusable) {
          response.close();
        }
      }
      return status;
    } finally {
      if (!isReusable) {
        connection.disconnect();
      }
    }
  }

  /** The exception's own message may contain the URL. */
  private static String describe(@Nullable Throwable failure) {
    return switch (failure) {
      case UnknownHostException _ -> "the host name was not found";
      case ConnectException _, NoRouteToHostException _ ->
          "the connection was refused or the host is unreachable";
      case SSLException _ ->
          "TLS failed; the receiver needs a trusted certificate for its host name";
      case null, default -> "the connection ended without a valid response";
    };
  }
}

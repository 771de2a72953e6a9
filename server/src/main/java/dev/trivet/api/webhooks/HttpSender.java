package dev.trivet.api.webhooks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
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
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.HttpsURLConnection;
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

  private static final int MAX_WAITS = 64;

  private record Wait(long endNanos, String error) {}

  private final TargetCipher cipher;
  private final Duration timeout;
  private final Ticker ticker;
  private final ReceiverTrust trust = new ReceiverTrust();

  /** By encrypted target, so that setting the URL again ends a wait. */
  private final Cache<ByteString, Wait> waits =
      CacheBuilder.newBuilder().maximumSize(MAX_WAITS).build();

  HttpSender(TargetCipher cipher, Duration timeout) {
    this(cipher, timeout, Ticker.systemTicker());
  }

  HttpSender(TargetCipher cipher, Duration timeout, Ticker ticker) {
    this.ticker = ticker;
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

  /**
   * Returns why the receiver did not accept the request; empty if it did. While the wait that a
   * receiver has asked for lasts, nothing is sent and its last error is returned.
   */
  String send(WebhookConfig config, Payload payload) throws InterruptedException {
    Wait wait = waits.getIfPresent(config.getEncryptedTarget());
    return wait != null && ticker.read() - wait.endNanos() < 0
        ? wait.error()
        : request(config, payload);
  }

  /** Like {@link #send}, but ends any wait. */
  String sendNow(WebhookConfig config, Payload payload) throws InterruptedException {
    waits.invalidate(config.getEncryptedTarget());
    return request(config, payload);
  }

  private String request(WebhookConfig config, Payload payload) throws InterruptedException {
    ReceiverAddress address = cipher.decrypt(config);
    if (address == null) {
      return whyUnusable(config);
    }
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    String certificates = config.getSettings().getCaCertificates();
    FutureTask<Response> request = new FutureTask<>(() -> exchange(address, certificates, payload));
    Thread.ofVirtual().name("webhook-request").start(request);
    try {
      Response response = request.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      String error = response.error(config.getSettings().getType());
      Duration wait = response.requestedWait(Instant.now());
      if (wait.isPositive()) {
        waits.put(config.getEncryptedTarget(), new Wait(ticker.read() + wait.toNanos(), error));
      }
      return error;
    } catch (TimeoutException _) {
      return "the receiver did not respond within " + timeout.toSeconds() + " s";
    } catch (ExecutionException e) {
      Failures.escalateError(e);
      return describe(e.getCause());
    } finally {
      request.cancel(true);
    }
  }

  private Response exchange(ReceiverAddress address, String certificates, Payload payload)
      throws IOException {
    HttpURLConnection connection = (HttpURLConnection) address.uri().toURL().openConnection();
    if (!certificates.isEmpty() && connection instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(trust.sockets(certificates));
    }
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
      InputStream response =
          status / 100 == 2 ? connection.getInputStream() : connection.getErrorStream();
      byte[] body = response == null ? new byte[0] : response.readNBytes(MAX_RESPONSE_BYTES);
      if (status / 100 == 2 && response != null && body.length < MAX_RESPONSE_BYTES) {
        isReusable = true;
        response.close();
      }
      return new Response(
          status,
          new String(body, UTF_8),
          Objects.requireNonNullElse(connection.getHeaderField("Retry-After"), ""));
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
          "TLS failed; the receiver needs a trusted certificate for its host name, and a private CA must be set with --receiver-ca";
      case null, default -> "the connection ended without a valid response";
    };
  }
}

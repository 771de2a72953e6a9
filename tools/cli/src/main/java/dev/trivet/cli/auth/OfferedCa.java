package dev.trivet.cli.auth;

import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.pki.Pem;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** Fetches the CA that a node claims to have. Nothing is verified, so the user must confirm it. */
final class OfferedCa {
  private static final int MAX_BYTES = 64 << 10;

  private OfferedCa() {}

  /** Empty if the node offers none. Throws UNREACHABLE if it does not respond with TLS. */
  static Optional<X509Certificate> of(String address, Duration timeout)
      throws InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("https://" + address + "/ca.pem"))
            .timeout(timeout)
            .build();
    try (HttpClient http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .sslContext(unverified())
            .connectTimeout(timeout)
            .build()) {
      HttpResponse<String> response =
          http.send(
              request,
              HttpResponse.BodyHandlers.limiting(HttpResponse.BodyHandlers.ofString(), MAX_BYTES));
      return response.statusCode() == 200
          ? Optional.of(Pem.certificate(response.body()))
          : Optional.empty();
    } catch (IOException e) {
      throw ErrorCode.UNREACHABLE.exception(
          "cannot fetch the CA of "
              + address
              + " with TLS: "
              + Objects.requireNonNullElse(e.getMessage(), "no connection"),
          e);
    }
  }

  private static SSLContext unverified() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has TLS", e);
    }
  }
}

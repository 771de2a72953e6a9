package dev.trivet.api.webhooks;

import static dev.trivet.api.webhooks.WebhookRequests.require;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import dev.trivet.errors.ErrorCode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** TLS for webhooks that trust private CAs besides those of the Java runtime. Thread-safe. */
final class ReceiverTrust {
  /** They are part of the webhook's row, which is written with each event. */
  private static final int MAX_CHARS = 16 << 10;

  private static final String TOO_LARGE =
      "a webhook's CA certificates have at most 16 KiB; the public CAs are trusted anyway";
  private static final int MAX_FACTORIES = 32;
  private static final Pattern BLOCK = Pattern.compile("-----BEGIN CERTIFICATE-----([^-]*)");
  private static final Base64.Encoder LINES = Base64.getMimeEncoder(64, "\n".getBytes(US_ASCII));

  /** The JDK reuses a connection only with the same factory, so none passes to other CAs. */
  private final LoadingCache<String, SSLSocketFactory> factories =
      CacheBuilder.newBuilder()
          .maximumSize(MAX_FACTORIES)
          .build(CacheLoader.from(ReceiverTrust::newFactory));

  /** The certificates of a PEM text without the rest, such as a key. Throws INVALID_ARGUMENT. */
  static String certificatesIn(String pem) {
    require(pem.length() <= MAX_CHARS, TOO_LARGE);
    StringBuilder kept = new StringBuilder();
    try {
      for (Certificate certificate : parse(pem)) {
        kept.append("-----BEGIN CERTIFICATE-----\n")
            .append(LINES.encodeToString(certificate.getEncoded()))
            .append("\n-----END CERTIFICATE-----\n");
      }
    } catch (CertificateException | IllegalArgumentException _) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a CA certificate is damaged or incomplete");
    }
    require(!kept.isEmpty(), "the CA must be a certificate in PEM form (BEGIN CERTIFICATE)");
    require(kept.length() <= MAX_CHARS, TOO_LARGE);
    return kept.toString();
  }

  /** For a result of {@link #certificatesIn}. */
  SSLSocketFactory sockets(String certificates) {
    return factories.getUnchecked(certificates);
  }

  private static List<Certificate> parse(String pem) throws CertificateException {
    List<Certificate> found = new ArrayList<>();
    for (Matcher block = BLOCK.matcher(pem); block.find(); ) {
      byte[] encoded = Base64.getMimeDecoder().decode(block.group(1));
      found.add(
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(encoded)));
    }
    return found;
  }

  /** Trusts these certificates and the runtime's CAs. */
  static X509TrustManager withPublicCas(String certificates)
      throws GeneralSecurityException, IOException {
    List<Certificate> trusted = parse(certificates);
    trusted.addAll(List.of(trustManager(null).getAcceptedIssuers()));
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (int i = 0; i < trusted.size(); i++) {
      store.setCertificateEntry(Integer.toString(i), trusted.get(i));
    }
    return trustManager(store);
  }

  private static SSLSocketFactory newFactory(String certificates) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new X509TrustManager[] {withPublicCas(certificates)}, null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("stored CA certificates cannot be used", e);
    }
  }

  /** Without a store, it trusts the runtime's CAs. */
  private static X509TrustManager trustManager(@Nullable KeyStore store)
      throws GeneralSecurityException {
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return (X509TrustManager) factory.getTrustManagers()[0];
  }
}

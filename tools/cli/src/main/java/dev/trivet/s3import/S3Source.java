package dev.trivet.s3import;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Throwables;
import dev.trivet.backup.format.Retries;
import dev.trivet.backup.storage.S3Rejection;
import dev.trivet.backup.storage.S3Request;
import dev.trivet.backup.storage.S3Response;
import dev.trivet.backup.storage.S3Transport;
import dev.trivet.backup.storage.S3Xml;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.TlsTrustManagersProvider;

/**
 * The server to import from, which gets only GET and HEAD requests. Thread-safe.
 *
 * <p>A request throws an IOException if others may still succeed, and SOURCE_UNUSABLE if the server
 * cannot be reached.
 */
public final class S3Source implements AutoCloseable {
  private static final int MAX_DOCUMENT_BYTES = 512 << 10;
  private static final int MAX_BUCKET_LIST_BYTES = 16 << 20;
  private final S3Transport.Endpoint endpoint;
  private final Retries retries;
  private final S3Transport connection;

  /**
   * Does not connect yet.
   *
   * @param authorities a PEM file of the certificates to trust; null for the system's
   */
  public S3Source(S3Transport.Endpoint endpoint, @Nullable Path authorities, Retries retries) {
    this.endpoint = endpoint;
    this.retries = retries;
    this.connection =
        new S3Transport(endpoint, authorities == null ? null : trusting(authorities), retries);
  }

  boolean isAmazon() {
    return endpoint.uri().getHost().matches(".*\\.amazonaws\\.com(\\.cn)?\\.?");
  }

  /** For a caller that retries a body itself. */
  Retries.Backoff backoff() {
    return retries.begin();
  }

  public List<String> buckets() {
    Set<String> names = new LinkedHashSet<>();
    try {
      for (String token = ""; ; ) {
        S3Xml page =
            S3Xml.parse(
                get(
                    S3Request.of("").with("continuation-token", token),
                    response -> response.text(MAX_BUCKET_LIST_BYTES)));
        int known = names.size();
        page.child("Buckets").all("Bucket").forEach(bucket -> names.add(bucket.textOf("Name")));
        token = page.textOf("ContinuationToken");
        if (token.isEmpty()) {
          return List.copyOf(names);
        }
        if (names.size() == known) {
          throw new IOException("its listing does not advance");
        }
      }
    } catch (IOException e) {
      throw ErrorCode.SOURCE_UNUSABLE.exception(
          "cannot list the buckets of " + endpoint + ": " + e.getMessage(), e);
    }
  }

  /** Returns a successful response, which the caller closes. */
  S3Response open(S3Request request) throws IOException {
    return send(SdkHttpMethod.GET, request, response -> response);
  }

  <T> T get(S3Request request, S3Transport.Reader<T> reader) throws IOException {
    return send(SdkHttpMethod.GET, request, closing(reader));
  }

  S3Response head(S3Request request) throws IOException {
    return send(SdkHttpMethod.HEAD, request, closing(response -> response));
  }

  /** A subresource such as a bucket's policy, as the server sent it. */
  String subresource(S3Request resource, String name) throws IOException {
    byte[] bytes = get(resource.with(name), response -> response.content(MAX_DOCUMENT_BYTES));
    String text;
    try {
      text = TextInput.decode(bytes);
    } catch (CharacterCodingException e) {
      throw new IOException("the source's document is not UTF-8 text", e);
    }
    // Some servers ignore a subresource that they do not know, and list the bucket.
    return text.contains("<ListBucketResult") ? "" : text;
  }

  /** The same, but empty if there is none, or if the server lacks the feature. */
  String document(S3Request resource, String name) throws IOException {
    try {
      return subresource(resource, name);
    } catch (S3Rejection e) {
      if (e.isAbsence()) {
        return "";
      }
      throw e;
    }
  }

  @Override
  public void close() {
    connection.close();
  }

  private static <T> S3Transport.Reader<T> closing(S3Transport.Reader<T> reader) {
    return response -> {
      try (response) {
        return reader.read(response);
      }
    };
  }

  private <T> T send(SdkHttpMethod method, S3Request request, S3Transport.Reader<T> reader)
      throws IOException {
    try {
      return connection.send(method, request, null, response -> reader.read(successful(response)));
    } catch (S3Rejection e) {
      throw e;
    } catch (IOException e) {
      String reason = S3Transport.reason(e);
      if (Throwables.getCausalChain(e).stream().anyMatch(S3Source::isUnreachable)) {
        throw ErrorCode.SOURCE_UNUSABLE.exception("cannot reach " + endpoint + ": " + reason, e);
      }
      throw new IOException(reason, e);
    }
  }

  private static S3Response successful(S3Response response) throws S3Rejection {
    if (response.isSuccess()) {
      return response;
    }
    try (response) {
      throw S3Rejection.of(response);
    }
  }

  private static boolean isUnreachable(Throwable failure) {
    return failure instanceof ConnectException
        || failure instanceof UnknownHostException
        || failure instanceof NoRouteToHostException
        || failure instanceof SocketTimeoutException
        || failure instanceof SSLException;
  }

  private static TlsTrustManagersProvider trusting(Path authorities) {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      byte[] pem = TextInput.read(authorities).strip().getBytes(UTF_8);
      for (Certificate each :
          CertificateFactory.getInstance("X.509")
              .generateCertificates(new ByteArrayInputStream(pem))) {
        store.setCertificateEntry("ca" + store.size(), each);
      }
      if (store.size() == 0) {
        throw new IOException("the file is empty");
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return factory::getTrustManagers;
    } catch (IOException | GeneralSecurityException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot read certificates from "
              + authorities
              + ": "
              + (e instanceof IOException io ? FileErrors.reason(io) : "it is not in PEM format"),
          e);
    }
  }
}

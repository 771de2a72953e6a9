package dev.trivet.cli.internal.s3import;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Throwables;
import dev.trivet.backup.internal.s3.S3Clients;
import dev.trivet.backup.storage.S3Storage;
import dev.trivet.client.internal.input.InputText;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.TlsTrustManagersProvider;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

/**
 * The server to import from, which gets only GET and HEAD requests. Thread-safe.
 *
 * <p>It uses the SDK's signer and HTTP client, but not its S3 client. That one decodes markers that
 * some servers do not encode, separates delete markers from the versions around them, drops unknown
 * elements of configurations, and signs Accept-Encoding, which proxies rewrite.
 *
 * <p>A request throws an IOException if others may still succeed, and SOURCE_UNUSABLE if the server
 * cannot be reached.
 */
public final class S3Source implements AutoCloseable {
  private static final int MAX_DOCUMENT_BYTES = 512 << 10;
  private static final int MAX_BUCKET_LIST_BYTES = 16 << 20;
  private static final int ATTEMPTS = 6;
  private static final long FIRST_BACKOFF_MILLIS = 200;

  /** Enough for the most workers. By default, the JDK closes all but five idle connections. */
  private static final String IDLE_CONNECTIONS = "40";

  /** Reads a response. If that fails, the request is sent again. */
  interface Reader<T> {
    T read(SourceResponse response) throws IOException;
  }

  private final S3Storage.Endpoint endpoint;
  private final AwsCredentialsIdentity credentials;
  private final AwsV4HttpSigner signer = AwsV4HttpSigner.create();
  private final SdkHttpClient http;

  /** Follows the source's time once that has rejected ours. */
  private volatile Clock clock = Clock.systemUTC();

  /**
   * @param authorities a PEM file of the certificates to trust; null for the system's
   */
  public S3Source(S3Storage.Endpoint endpoint, @Nullable Path authorities) {
    System.getProperties().putIfAbsent("http.maxConnections", IDLE_CONNECTIONS);
    this.endpoint = endpoint;
    this.credentials = AwsCredentialsIdentity.create(endpoint.accessKeyId(), endpoint.secretKey());
    this.http = S3Clients.http(authorities == null ? null : trusting(authorities)).build();
  }

  public List<String> buckets() {
    Set<String> names = new LinkedHashSet<>();
    try {
      for (String token = ""; ; ) {
        SourceXml page =
            SourceXml.parse(
                get(
                    SourceRequest.of("").with("continuation-token", token),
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
  SourceResponse open(SourceRequest request) throws IOException {
    return send(SdkHttpMethod.GET, request, response -> response);
  }

  <T> T get(SourceRequest request, Reader<T> reader) throws IOException {
    return send(SdkHttpMethod.GET, request, closing(reader));
  }

  SourceResponse head(SourceRequest request) throws IOException {
    return send(SdkHttpMethod.HEAD, request, closing(response -> response));
  }

  /** A subresource such as a bucket's policy, as the server sent it. */
  String subresource(SourceRequest resource, String name) throws IOException {
    String text = get(resource.with(name), response -> response.text(MAX_DOCUMENT_BYTES));
    // Some servers ignore a subresource that they do not know, and list the bucket.
    return text.contains("<ListBucketResult") ? "" : text;
  }

  /** The same, but empty if there is none, or if the server lacks the feature. */
  String document(SourceRequest resource, String name) throws IOException {
    try {
      return subresource(resource, name);
    } catch (SourceRejection e) {
      if (e.isAbsence()) {
        return "";
      }
      throw e;
    }
  }

  @Override
  public void close() {
    http.close();
  }

  private static <T> Reader<T> closing(Reader<T> reader) {
    return response -> {
      try (response) {
        return reader.read(response);
      }
    };
  }

  private <T> T send(SdkHttpMethod method, SourceRequest request, Reader<T> reader)
      throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return reader.read(sendOnce(method, request));
      } catch (SourceRejection e) {
        if (!e.isTransient() || attempt == ATTEMPTS) {
          throw e;
        }
      } catch (IOException e) {
        if (attempt == ATTEMPTS) {
          throw failure(new UncheckedIOException(e));
        }
      } catch (UncheckedIOException e) {
        if (attempt == ATTEMPTS) {
          throw failure(e);
        }
      }
      backOff(attempt);
    }
  }

  private SourceResponse sendOnce(SdkHttpMethod method, SourceRequest request) throws IOException {
    SourceResponse response =
        new SourceResponse(
            http.prepareRequest(HttpExecuteRequest.builder().request(sign(method, request)).build())
                .call());
    if (response.status() / 100 == 2) {
      return response;
    }
    try (response) {
      SourceRejection rejection = SourceRejection.of(response);
      if (rejection.isClockSkew()) {
        clock = Clock.offset(Clock.systemUTC(), Duration.between(Instant.now(), response.date()));
      }
      throw rejection;
    }
  }

  private SdkHttpRequest sign(SdkHttpMethod method, SourceRequest request) {
    SdkHttpRequest.Builder unsigned =
        SdkHttpRequest.builder()
            .method(method)
            .uri(endpoint.uri())
            .encodedPath("/" + SdkHttpUtils.urlEncodeIgnoreSlashes(request.resource()));
    request
        .query()
        .forEach(
            (name, value) -> unsigned.putRawQueryParameter(name, value.isEmpty() ? null : value));
    SdkHttpRequest.Builder signed =
        signer
            .sign(
                SignRequest.builder(credentials)
                    .request(unsigned.build())
                    .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
                    .putProperty(AwsV4HttpSigner.REGION_NAME, endpoint.region())
                    .putProperty(AwsV4HttpSigner.SIGNING_CLOCK, clock)
                    .putProperty(AwsV4HttpSigner.DOUBLE_URL_ENCODE, false)
                    .putProperty(AwsV4HttpSigner.NORMALIZE_PATH, false)
                    .build())
            .request()
            .toBuilder();
    request.headers().forEach(signed::putHeader);
    return signed.putHeader("User-Agent", "trivet").build();
  }

  private IOException failure(UncheckedIOException cause) {
    String reason = S3Storage.reason(cause);
    if (Throwables.getCausalChain(cause).stream().anyMatch(S3Source::isUnreachable)) {
      throw ErrorCode.SOURCE_UNUSABLE.exception("cannot reach " + endpoint + ": " + reason, cause);
    }
    return new IOException(reason, cause);
  }

  private static void backOff(int attempt) {
    try {
      Thread.sleep(ThreadLocalRandom.current().nextLong(FIRST_BACKOFF_MILLIS << (attempt - 1)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.SOURCE_UNUSABLE.exception("interrupted while waiting for the source", e);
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
      byte[] pem = InputText.trim(InputText.read(authorities)).getBytes(UTF_8);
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

package dev.trivet.backup.storage;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Throwables;
import dev.trivet.backup.format.Retries;
import dev.trivet.localio.FileErrors;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.TlsTrustManagersProvider;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.identity.spi.AwsSessionCredentialsIdentity;
import software.amazon.awssdk.utils.Md5Utils;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

/**
 * Signs, sends and retries the requests to one S3 server. It talks only to that endpoint with the
 * given key: it reads no AWS profile, and never asks for instance metadata. Thread-safe.
 *
 * <p>It uses the SDK's signer and HTTP client, but not its S3 client. That one takes any response
 * with the status 200 for a success, and does not retry a body that breaks off. It also decodes
 * markers that some servers do not encode, separates delete markers from the versions around them,
 * drops unknown elements of configurations, and signs Accept-Encoding, which proxies rewrite.
 */
public final class S3Transport implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  /** More than any command has requests in flight. */
  private static final int MAX_CONNECTIONS = 256;

  /**
   * A server that rejects a larger upload may close the connection during its body, and its reason
   * would be lost. So it is asked first.
   */
  private static final int UNANNOUNCED_BYTES = 256 << 10;

  /**
   * The server's address and the credentials.
   *
   * @param sessionToken empty unless the key is temporary
   */
  public record Endpoint(
      URI uri, String region, String accessKeyId, String secretKey, String sessionToken) {
    @Override
    public String toString() {
      return uri.toString();
    }
  }

  /**
   * Reads and closes a response of any status. If it throws, the request is sent again, unless that
   * is an {@link S3Rejection} that would be repeated.
   */
  public interface Reader<T> {
    T read(S3Response response) throws IOException;
  }

  private final Endpoint endpoint;
  private final AwsCredentialsIdentity credentials;
  private final Retries retries;
  private final AwsV4HttpSigner signer = AwsV4HttpSigner.create();
  private final SdkHttpClient http;

  /** Follows the server's time once that has rejected ours. */
  private volatile Clock clock = Clock.systemUTC();

  /**
   * Does not connect yet.
   *
   * @param trust null for the system's certificate authorities
   */
  public S3Transport(Endpoint endpoint, @Nullable TlsTrustManagersProvider trust, Retries retries) {
    this.endpoint = endpoint;
    this.retries = retries;
    this.credentials =
        endpoint.sessionToken().isEmpty()
            ? AwsCredentialsIdentity.create(endpoint.accessKeyId(), endpoint.secretKey())
            : AwsSessionCredentialsIdentity.create(
                endpoint.accessKeyId(), endpoint.secretKey(), endpoint.sessionToken());
    this.http =
        Apache5HttpClient.builder()
            .tlsTrustManagersProvider(trust)
            .connectionTimeout(CONNECT_TIMEOUT)
            .socketTimeout(retries.limits().stall())
            .maxConnections(MAX_CONNECTIONS)
            .useIdleConnectionReaper(false)
            .expectContinueEnabled(false)
            .proxyConfiguration(
                ProxyConfiguration.builder().useEnvironmentVariableValues(false).build())
            .build();
  }

  /** Throws the last failure once the retries are over. */
  public <T> T send(
      SdkHttpMethod method, S3Request request, byte @Nullable [] body, Reader<T> reader)
      throws IOException {
    Retries.Backoff backoff = retries.begin();
    while (true) {
      try {
        T result = reader.read(sendOnce(method, request, body));
        retries.noteSuccess();
        return result;
      } catch (UncheckedIOException e) {
        retryOrThrow(requireNonNull(e.getCause()), backoff);
      } catch (IOException e) {
        retryOrThrow(e, backoff);
      }
    }
  }

  private void retryOrThrow(IOException failure, Retries.Backoff backoff) throws IOException {
    if (failure instanceof S3Rejection rejection) {
      retries.noteContact();
      if (!rejection.isTransient()) {
        throw failure;
      }
      if (rejection.isClockSkew()) {
        clock = Clock.offset(Clock.systemUTC(), Duration.between(Instant.now(), rejection.date()));
      }
    }
    if (Throwables.getCausalChain(failure).stream().anyMatch(CertificateException.class::isInstance)
        || !backoff.await(reason(failure))) {
      throw failure;
    }
  }

  private S3Response sendOnce(SdkHttpMethod method, S3Request request, byte @Nullable [] body)
      throws IOException {
    HttpExecuteRequest.Builder call =
        HttpExecuteRequest.builder().request(sign(method, request, body));
    if (body == null) {
      return new S3Response(http.prepareRequest(call.build()).call());
    }
    WatchedUpload upload = new WatchedUpload(body, retries.limits().stall());
    return new S3Response(
        upload.send(http.prepareRequest(call.contentStreamProvider(upload).build())));
  }

  private SdkHttpRequest sign(SdkHttpMethod method, S3Request request, byte @Nullable [] body) {
    SdkHttpRequest.Builder unsigned =
        SdkHttpRequest.builder()
            .method(method)
            .uri(endpoint.uri())
            .encodedPath(
                endpoint.uri().getRawPath()
                    + "/"
                    + SdkHttpUtils.urlEncodeIgnoreSlashes(request.resource()));
    request
        .query()
        .forEach(
            (name, value) -> unsigned.putRawQueryParameter(name, value.isEmpty() ? null : value));
    SignRequest.Builder<AwsCredentialsIdentity> signing =
        SignRequest.builder(credentials)
            .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
            .putProperty(AwsV4HttpSigner.REGION_NAME, endpoint.region())
            .putProperty(AwsV4HttpSigner.SIGNING_CLOCK, clock)
            .putProperty(AwsV4HttpSigner.DOUBLE_URL_ENCODE, false)
            .putProperty(AwsV4HttpSigner.NORMALIZE_PATH, false);
    if (body != null) {
      // A bucket with Object Lock requires a checksum, and every S3 server knows this one.
      unsigned
          .putHeader("Content-MD5", Md5Utils.md5AsBase64(body))
          .putHeader("Content-Type", "application/octet-stream")
          .putHeader("Content-Length", Integer.toString(body.length));
      // Without TLS the signer covers the body nonetheless.
      signing
          .payload(() -> new ByteArrayInputStream(body))
          .putProperty(AwsV4HttpSigner.PAYLOAD_SIGNING_ENABLED, false);
    }
    SdkHttpRequest.Builder signed =
        signer.sign(signing.request(unsigned.build()).build()).request().toBuilder();
    request.headers().forEach(signed::putHeader);
    if (body != null && body.length > UNANNOUNCED_BYTES) {
      signed.putHeader("Expect", "100-continue");
    }
    return new VerbatimRequest(signed.putHeader("User-Agent", "trivet").build());
  }

  /** The libraries' own texts for some failures name Java classes. */
  public static String reason(IOException failure) {
    for (Throwable cause : Throwables.getCausalChain(failure)) {
      if (cause instanceof UnknownHostException) {
        return "unknown host";
      }
      if (cause instanceof CertPathBuilderException) {
        return "its TLS certificate is not signed by a trusted authority";
      }
    }
    return FileErrors.reason(failure);
  }

  @Override
  public void close() {
    http.close();
  }
}

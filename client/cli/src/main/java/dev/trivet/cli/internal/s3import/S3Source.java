package dev.trivet.cli.internal.s3import;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import com.google.common.base.Throwables;
import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import dev.trivet.backup.internal.s3.S3Clients;
import dev.trivet.backup.storage.S3Storage;
import dev.trivet.client.internal.input.InputText;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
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
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttribute;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.TlsTrustManagersProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Bucket;

/** The server to import from. Thread-safe. */
public final class S3Source implements AutoCloseable {
  private static final int MAX_DOCUMENT_BYTES = 512 << 10;
  private static final ExecutionAttribute<ByteString.Output> BODY =
      new ExecutionAttribute<>("TrivetResponseBody");

  /** An error response. */
  static final class Rejected extends IOException {
    private static final long serialVersionUID = 1;

    private final int status;
    private final String code;

    private Rejected(AwsServiceException cause, String code) {
      super(
          "the source responded %d %s %s"
              .formatted(
                  cause.statusCode(),
                  code,
                  requireNonNullElse(cause.awsErrorDetails().errorMessage(), ""))
              .strip(),
          cause);
      this.status = cause.statusCode();
      this.code = code;
    }

    /** Whether the server lacks the requested configuration, or the entire feature. */
    boolean isAbsence() {
      return (status == 404 && !code.equals("NoSuchBucket"))
          || status == 405
          || status == 501
          || code.endsWith("NotImplemented");
    }
  }

  /** A request for a bucket's configuration, which must use the given override. */
  interface DocumentRequest {
    Object send(S3Client client, AwsRequestOverrideConfiguration override);
  }

  private final S3Storage.Endpoint endpoint;
  private final S3Client client;

  /**
   * @param authorities a PEM file of the certificates to trust; null for the system's
   */
  public S3Source(S3Storage.Endpoint endpoint, @Nullable Path authorities) {
    this.endpoint = endpoint;
    this.client =
        S3Clients.create(
            endpoint,
            authorities == null ? null : trusting(authorities),
            List.of(new Interceptor()));
  }

  public List<String> buckets() {
    try {
      return call(s3 -> s3.listBucketsPaginator().buckets().stream().map(Bucket::name).toList());
    } catch (IOException e) {
      throw ErrorCode.SOURCE_UNUSABLE.exception(
          "cannot list the buckets of " + endpoint + ": " + e.getMessage(), e);
    }
  }

  /**
   * Makes a request, which the SDK retries.
   *
   * @throws IOException if this request failed, but others may succeed
   * @throws dev.trivet.errors.TrivetException SOURCE_UNUSABLE if the server cannot be reached
   */
  <T> T call(Function<S3Client, T> request) throws IOException {
    try {
      return request.apply(client);
    } catch (AwsServiceException e) {
      throw new Rejected(e, requireNonNullElse(e.awsErrorDetails().errorCode(), ""));
    } catch (SdkException | UncheckedIOException e) {
      if (Throwables.getCausalChain(e).stream().anyMatch(S3Source::isUnreachable)) {
        throw ErrorCode.SOURCE_UNUSABLE.exception(
            "cannot reach " + endpoint + ": " + S3Storage.reason(e), e);
      }
      throw new IOException(S3Storage.reason(e), e);
    }
  }

  /**
   * A configuration as the server sent it; empty if there is none. The SDK's parsed form would
   * silently lack the elements that it does not know.
   */
  String document(DocumentRequest request) throws IOException {
    ByteString.Output body = ByteString.newOutput();
    try {
      var _ =
          call(
              s3 ->
                  request.send(
                      s3,
                      AwsRequestOverrideConfiguration.builder()
                          .putExecutionAttribute(BODY, body)
                          .build()));
    } catch (Rejected e) {
      if (e.isAbsence()) {
        return "";
      }
      throw e;
    }
    // Some servers ignore a subresource that they do not know, and list the bucket.
    String text = body.toByteString().toStringUtf8();
    return text.contains("<ListBucketResult") ? "" : text;
  }

  @Override
  public void close() {
    client.close();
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

  /** Asserts that the source is only read, and records the bodies for {@link #document}. */
  private static final class Interceptor implements ExecutionInterceptor {
    @Override
    public void beforeTransmission(
        Context.BeforeTransmission context, ExecutionAttributes attributes) {
      SdkHttpMethod method = context.httpRequest().method();
      if (method != SdkHttpMethod.GET && method != SdkHttpMethod.HEAD) {
        throw new IllegalStateException("an import must not send " + method + " to its source");
      }
    }

    @Override
    public Optional<InputStream> modifyHttpResponseContent(
        Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
      ByteString.Output copy = attributes.getAttribute(BODY);
      return context.responseBody().map(body -> copy == null ? body : recorded(body, copy));
    }

    private static InputStream recorded(InputStream body, ByteString.Output copy) {
      copy.reset();
      try (body) {
        if (ByteStreams.limit(body, MAX_DOCUMENT_BYTES + 1L).transferTo(copy)
            > MAX_DOCUMENT_BYTES) {
          throw new IOException("the configuration is larger than 512 KiB");
        }
        return copy.toByteString().newInput();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}

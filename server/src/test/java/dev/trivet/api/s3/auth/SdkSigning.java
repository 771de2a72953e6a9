package dev.trivet.api.s3.auth;

import dev.trivet.api.s3.policy.KeyScope;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import software.amazon.awssdk.checksums.DefaultChecksumAlgorithm;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.http.auth.spi.signer.SignedRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;

/** Signs requests with the AWS SDK, as the oracle for the verifier. */
public final class SdkSigning {
  public static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
  static final String SECRET = "0123456789abcdef0123456789abcdef01234567";
  static final Identity ALICE = new Identity("alice", "TKALICE", KeyScope.FULL);

  private SdkSigning() {}

  /** The ways in which a request can be signed. */
  public enum Mode {
    HASHED,
    UNSIGNED,
    PRESIGNED,
    SIGNED_CHUNKS,
    SIGNED_TRAILER,
    UNSIGNED_TRAILER
  }

  /** A request as it is sent. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  public record Sent(RequestHead head, byte[] body) {
    Sent withHeader(String name, String value) {
      Map<String, List<String>> headers = new HashMap<>(head.headers());
      headers.put(name, List.of(value));
      return new Sent(
          new RequestHead(head.method(), head.rawPath(), head.rawQuery(), headers), body);
    }

    /** Verifies the request and returns its decoded body. */
    byte[] receive() throws IOException {
      return authenticatorAt(NOW)
          .authenticate(head)
          .body(new ByteArrayInputStream(body))
          .readAllBytes();
    }
  }

  /** Knows only the key that this class signs with. */
  public static S3Authenticator authenticatorAt(Instant now) {
    return new S3Authenticator(
        id -> id.equals(ALICE.accessKeyId()) ? new Credential(ALICE, SECRET) : null,
        InstantSource.fixed(now));
  }

  static SdkHttpRequest.Builder put() {
    return SdkHttpRequest.builder()
        .method(SdkHttpMethod.PUT)
        .uri(URI.create("https://s3.test:9000/bucket/key"));
  }

  public static Sent sign(Mode mode, byte[] content) {
    return sign(mode, put(), content);
  }

  static Sent sign(Mode mode, SdkHttpRequest.Builder request, byte[] content) {
    boolean hasTrailer = mode == Mode.SIGNED_TRAILER || mode == Mode.UNSIGNED_TRAILER;
    SignRequest.Builder<AwsCredentialsIdentity> signing =
        SignRequest.builder(AwsCredentialsIdentity.create(ALICE.accessKeyId(), SECRET))
            .request(request.putHeader("Content-Length", String.valueOf(content.length)).build())
            .payload(ContentStreamProvider.fromByteArray(content))
            .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
            .putProperty(AwsV4HttpSigner.REGION_NAME, "any-region-7")
            .putProperty(AwsV4HttpSigner.SIGNING_CLOCK, Clock.fixed(NOW, ZoneOffset.UTC))
            .putProperty(AwsV4HttpSigner.DOUBLE_URL_ENCODE, false)
            .putProperty(AwsV4HttpSigner.NORMALIZE_PATH, false)
            .putProperty(
                AwsV4HttpSigner.CHUNK_ENCODING_ENABLED, hasTrailer || mode == Mode.SIGNED_CHUNKS)
            .putProperty(
                AwsV4HttpSigner.PAYLOAD_SIGNING_ENABLED,
                mode == Mode.HASHED || mode == Mode.SIGNED_CHUNKS || mode == Mode.SIGNED_TRAILER);
    if (hasTrailer) {
      signing.putProperty(AwsV4HttpSigner.CHECKSUM_ALGORITHM, DefaultChecksumAlgorithm.CRC32);
    }
    if (mode == Mode.PRESIGNED) {
      signing
          .putProperty(AwsV4HttpSigner.AUTH_LOCATION, AwsV4HttpSigner.AuthLocation.QUERY_STRING)
          .putProperty(AwsV4HttpSigner.EXPIRATION_DURATION, Duration.ofHours(1));
    }
    SignedRequest signed = AwsV4HttpSigner.create().sign(signing.build());
    SdkHttpRequest http = signed.request();
    Map<String, List<String>> headers = new HashMap<>();
    http.forEachHeader((name, values) -> headers.put(name.toLowerCase(Locale.ROOT), values));
    try (InputStream body = signed.payload().orElseThrow().newStream()) {
      return new Sent(
          new RequestHead(
              http.method().name(),
              http.encodedPath(),
              http.encodedQueryParameters().orElse(""),
              headers),
          body.readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

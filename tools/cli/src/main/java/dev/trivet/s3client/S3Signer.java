package dev.trivet.s3client;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4FamilyHttpSigner.AuthLocation;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

/**
 * Signs requests with Signature Version 4, leaving their bodies unsigned. The AWS SDK presigns
 * URLs. Only the requests of benchmarks and fault tests are signed here, to save CPU time.
 * Thread-safe.
 */
public final class S3Signer {
  private static final String ALGORITHM = "AWS4-HMAC-SHA256";
  private static final String UNSIGNED = "UNSIGNED-PAYLOAD";
  private static final Duration MAX_LIFETIME = Duration.ofDays(7);
  private static final DateTimeFormatter TIMESTAMP =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private record SigningKey(String scope, SecretKeySpec key) {}

  private final String accessKeyId;
  private final String secretKey;
  private final String region;
  private volatile @Nullable SigningKey lastKey;

  public S3Signer(String accessKeyId, String secretKey, String region) {
    this.accessKeyId = accessKeyId;
    this.secretKey = secretKey;
    this.region = region;
  }

  /**
   * A URL with which anyone can make this one request until it expires.
   *
   * @param resource {@code BUCKET/KEY}, not encoded
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the lifetime is not 1 second to 7
   *     days
   */
  public String presign(
      String method, S3Endpoint endpoint, String resource, Instant now, Duration lifetime) {
    if (lifetime.toSeconds() < 1 || lifetime.compareTo(MAX_LIFETIME) > 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a presigned URL is valid for 1 second to 7 days");
    }
    SdkHttpRequest request =
        SdkHttpRequest.builder()
            .method(SdkHttpMethod.fromValue(method))
            .uri(URI.create(endpoint + pathOf(resource)))
            .build();
    return AwsV4HttpSigner.create()
        .sign(
            SignRequest.builder(AwsCredentialsIdentity.create(accessKeyId, secretKey))
                .request(request)
                .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
                // The SDK requires a region, and Trivet accepts any.
                .putProperty(AwsV4HttpSigner.REGION_NAME, region.isBlank() ? "us-east-1" : region)
                .putProperty(AwsV4HttpSigner.SIGNING_CLOCK, Clock.fixed(now, ZoneOffset.UTC))
                .putProperty(AwsV4HttpSigner.AUTH_LOCATION, AuthLocation.QUERY_STRING)
                .putProperty(AwsV4HttpSigner.EXPIRATION_DURATION, lifetime)
                .putProperty(AwsV4HttpSigner.PAYLOAD_SIGNING_ENABLED, false)
                .putProperty(AwsV4HttpSigner.DOUBLE_URL_ENCODE, false)
                .putProperty(AwsV4HttpSigner.NORMALIZE_PATH, false)
                .build())
        .request()
        .getUri()
        .toString();
  }

  /** The Host header and the headers of the signature, each ended by CRLF. */
  String signedHeaders(String method, S3Endpoint endpoint, String path, Instant now) {
    String timestamp = TIMESTAMP.format(now);
    String names = "host;x-amz-content-sha256;x-amz-date";
    String headers =
        "host:"
            + endpoint.authority()
            + "\nx-amz-content-sha256:"
            + UNSIGNED
            + "\nx-amz-date:"
            + timestamp
            + "\n";
    String signature =
        sign(timestamp, String.join("\n", method, path, "", headers, names, UNSIGNED));
    return headers.replace("\n", "\r\n")
        + ("authorization:" + ALGORITHM + " Credential=" + accessKeyId + "/" + scope(timestamp))
        + (", SignedHeaders=" + names + ", Signature=" + signature + "\r\n");
  }

  static String pathOf(String resource) {
    return "/" + SdkHttpUtils.urlEncodeIgnoreSlashes(resource);
  }

  private String scope(String timestamp) {
    return timestamp.substring(0, timestamp.indexOf('T')) + "/" + region + "/s3/aws4_request";
  }

  private String sign(String timestamp, String canonicalRequest) {
    String scope = scope(timestamp);
    byte[] hash = Digests.sha256().digest(canonicalRequest.getBytes(UTF_8));
    String text = String.join("\n", ALGORITHM, timestamp, scope, HexFormat.of().formatHex(hash));
    return HexFormat.of().formatHex(Digests.hmac(signingKey(scope).getEncoded(), text));
  }

  private SecretKeySpec signingKey(String scope) {
    SigningKey last = lastKey;
    if (last != null && last.scope().equals(scope)) {
      return last.key();
    }
    SecretKeySpec key = new SecretKeySpec(("AWS4" + secretKey).getBytes(UTF_8), "HmacSHA256");
    for (String part : scope.split("/", -1)) {
      key = new SecretKeySpec(Digests.hmac(key.getEncoded(), part), key.getAlgorithm());
    }
    lastKey = new SigningKey(scope, key);
    return key;
  }
}

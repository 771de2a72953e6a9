package dev.trivet.api.s3.auth;

import dev.trivet.api.s3.http.UriText;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Makes presigned download URLs with an access key. */
public record Presigner(String accessKeyId, String secretKey) {
  private static final String REGION = "us-east-1";

  /**
   * A URL from which anyone can download an object, as an attachment, until it expires.
   *
   * @param endpoint the S3 port as the URL's user reaches it: {@code SCHEME://HOST[:PORT]}
   * @param resource {@code BUCKET/KEY}, not encoded
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT for another kind of endpoint, or a
   *     lifetime that is not 1 second to 7 days
   */
  public String downloadUrl(String endpoint, String resource, Instant now, Duration lifetime) {
    if (lifetime.toSeconds() < 1 || lifetime.compareTo(SignatureClaim.MAX_LIFETIME) > 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a presigned URL is valid for 1 second to 7 days");
    }
    URI address = parse(endpoint);
    int defaultPort = address.getScheme().equals("https") ? 443 : 80;
    String host =
        address.getPort() < 0 || address.getPort() == defaultPort
            ? address.getHost()
            : address.getHost() + ":" + address.getPort();
    String timestamp = SignatureClaim.TIMESTAMP.format(now.atOffset(ZoneOffset.UTC));
    CredentialScope scope = new CredentialScope(accessKeyId, timestamp.substring(0, 8), REGION);
    String path = "/" + UriText.encodePath(resource);
    String credential = UriText.encodePath(accessKeyId + "/" + scope.text()).replace("/", "%2F");
    String query =
        ("X-Amz-Algorithm=" + SignatureClaim.ALGORITHM)
            + ("&X-Amz-Credential=" + credential)
            + ("&X-Amz-Date=" + timestamp)
            + ("&X-Amz-Expires=" + lifetime.toSeconds())
            + "&X-Amz-SignedHeaders=host&response-content-disposition=attachment";
    String hash =
        new CanonicalRequest(new RequestHead("GET", path, query, Map.of("host", List.of(host))))
            .hash(path, List.of("host"), "UNSIGNED-PAYLOAD");
    byte[] signature =
        Digests.hmac(
            scope.signingKey(secretKey),
            String.join("\n", SignatureClaim.ALGORITHM, timestamp, scope.text(), hash));
    return "%s://%s%s?%s&X-Amz-Signature=%s"
        .formatted(address.getScheme(), host, path, query, HexFormat.of().formatHex(signature));
  }

  private static URI parse(String endpoint) {
    String problem = "the S3 address must be http[s]://HOST[:PORT], got '" + endpoint + "'";
    try {
      URI uri = new URI(endpoint.strip().toLowerCase(Locale.ROOT));
      if (uri.getHost() == null
          || !List.of("http", "https").contains(String.valueOf(uri.getScheme()))
          || uri.getRawPath().length() > 1) {
        throw ErrorCode.INVALID_ARGUMENT.exception(problem);
      }
      return uri;
    } catch (URISyntaxException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(problem, e);
    }
  }

  @Override
  public String toString() {
    return "Presigner[" + accessKeyId + "]";
  }
}

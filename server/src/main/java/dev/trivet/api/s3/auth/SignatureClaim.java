package dev.trivet.api.s3.auth;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The signature that a request carries: parsed, but not yet verified.
 *
 * @param lifetime how long a presigned URL is valid; null for a signature in a header
 */
record SignatureClaim(
    CredentialScope scope,
    Instant time,
    List<String> signedHeaders,
    String signature,
    @Nullable Duration lifetime) {

  static final String ALGORITHM = "AWS4-HMAC-SHA256";

  private static final String BAD_HEADER = "AuthorizationHeaderMalformed";
  private static final String BAD_QUERY = "AuthorizationQueryParametersError";
  static final Duration MAX_LIFETIME = Duration.ofDays(7);
  private static final Duration MAX_SKEW = Duration.ofMinutes(15);
  static final DateTimeFormatter TIMESTAMP =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT)
          .withZone(ZoneOffset.UTC);

  /** Returns null if the request is not signed. */
  static @Nullable SignatureClaim of(RequestHead head, CanonicalRequest request) {
    String authorization = head.header("authorization");
    boolean hasHeader = authorization != null && !authorization.isEmpty();
    boolean hasQuery =
        request.parameter("X-Amz-Algorithm") != null
            || request.parameter("X-Amz-Credential") != null
            || request.parameter("X-Amz-Signature") != null;
    if (hasHeader && hasQuery) {
      throw S3AuthException.badRequest(
          "InvalidArgument", "Sign either the Authorization header or the query, not both.");
    }
    if (request.parameter("AWSAccessKeyId") != null) {
      throw unsupportedMechanism();
    }
    if (authorization != null && hasHeader) {
      return ofHeader(authorization, head);
    }
    return hasQuery ? ofQuery(request) : null;
  }

  /** The text is Amazon's: some clients switch to version 4 when they see it. */
  static S3AuthException unsupportedMechanism() {
    return S3AuthException.badRequest(
        "InvalidRequest",
        "The authorization mechanism you have provided is not supported."
            + " Please use AWS4-HMAC-SHA256.");
  }

  private static SignatureClaim ofHeader(String authorization, RequestHead head) {
    if (!authorization.startsWith(ALGORITHM + " ")) {
      throw unsupportedMechanism();
    }
    Map<String, String> fields = new HashMap<>();
    for (String field : authorization.substring(ALGORITHM.length()).split(",", -1)) {
      String[] pair = field.trim().split("=", 2);
      if (pair.length != 2 || fields.put(pair[0], pair[1]) != null) {
        throw malformedHeader();
      }
    }
    String credential = fields.get("Credential");
    String signedHeaders = fields.get("SignedHeaders");
    String signature = fields.get("Signature");
    if (credential == null || signedHeaders == null || signature == null) {
      throw malformedHeader();
    }
    return new SignatureClaim(
            CredentialScope.parse(credential, BAD_HEADER),
            timeOf(head),
            List.of(signedHeaders.split(";", -1)),
            signature,
            null)
        .requireScopeDate(BAD_HEADER);
  }

  private static S3AuthException malformedHeader() {
    return S3AuthException.badRequest(
        BAD_HEADER, "The Authorization header needs Credential, SignedHeaders and Signature.");
  }

  private static Instant timeOf(RequestHead head) {
    String date = head.header("x-amz-date");
    if (date == null) {
      date = head.header("date");
    }
    Instant time = date == null ? null : parse(date, TIMESTAMP);
    if (time == null && date != null) {
      time = parse(date, DateTimeFormatter.RFC_1123_DATE_TIME);
    }
    if (time == null) {
      throw S3AuthException.accessDenied("A signed request needs a valid x-amz-date or Date.");
    }
    return time;
  }

  private static SignatureClaim ofQuery(CanonicalRequest request) {
    if (!required(request, "X-Amz-Algorithm").equals(ALGORITHM)) {
      throw S3AuthException.badRequest(BAD_QUERY, "X-Amz-Algorithm must be " + ALGORITHM + ".");
    }
    Instant time = parse(required(request, "X-Amz-Date"), TIMESTAMP);
    if (time == null) {
      throw S3AuthException.badRequest(BAD_QUERY, "X-Amz-Date must be like 20260131T235959Z.");
    }
    String expires = required(request, "X-Amz-Expires");
    if (!expires.matches("[0-9]{1,9}") || Long.parseLong(expires) > MAX_LIFETIME.toSeconds()) {
      throw S3AuthException.badRequest(
          BAD_QUERY, "X-Amz-Expires must be 0 to " + MAX_LIFETIME.toSeconds() + " seconds.");
    }
    return new SignatureClaim(
            CredentialScope.parse(required(request, "X-Amz-Credential"), BAD_QUERY),
            time,
            List.of(required(request, "X-Amz-SignedHeaders").split(";", -1)),
            required(request, "X-Amz-Signature"),
            Duration.ofSeconds(Long.parseLong(expires)))
        .requireScopeDate(BAD_QUERY);
  }

  private static String required(CanonicalRequest request, String name) {
    String value = request.parameter(name);
    if (value == null) {
      throw S3AuthException.badRequest(BAD_QUERY, "A presigned URL needs " + name + ".");
    }
    return value;
  }

  private static @Nullable Instant parse(String text, DateTimeFormatter format) {
    try {
      return format.parse(text, Instant::from);
    } catch (DateTimeParseException e) {
      return null;
    }
  }

  private SignatureClaim requireScopeDate(String errorCode) {
    if (!timestamp().startsWith(scope.date() + "T")) {
      throw S3AuthException.badRequest(
          errorCode, "The credential's date is not the date of the request, " + timestamp() + ".");
    }
    return this;
  }

  String timestamp() {
    return TIMESTAMP.format(time);
  }

  void requireValidAt(Instant now) {
    if (lifetime == null) {
      if (Duration.between(time, now).abs().compareTo(MAX_SKEW) > 0) {
        throw new S3AuthException(
                403,
                "RequestTimeTooSkewed",
                "The request's time, %s, is more than %d minutes from the server's, %s."
                    .formatted(timestamp(), MAX_SKEW.toMinutes(), TIMESTAMP.format(now)))
            .with("RequestTime", timestamp())
            .with("ServerTime", now.truncatedTo(ChronoUnit.SECONDS).toString())
            .with("MaxAllowedSkewMilliseconds", Long.toString(MAX_SKEW.toMillis()));
      }
    } else if (time.isAfter(now.plus(MAX_SKEW))) {
      throw S3AuthException.accessDenied("Request is not valid yet");
    } else if (now.isAfter(time.plus(lifetime))) {
      throw S3AuthException.accessDenied("Request has expired")
          .with("X-Amz-Expires", Long.toString(lifetime.toSeconds()))
          .with("Expires", time.plus(lifetime).toString())
          .with("ServerTime", now.truncatedTo(ChronoUnit.SECONDS).toString());
    }
  }

  /**
   * Rejects headers that change a request's meaning and could have been added by a third party. The
   * payload hash is exempt: it is always the last line of the canonical request. So is the request
   * id that CloudFront adds, which has no effect.
   */
  void requireCovers(RequestHead head) {
    if (!signedHeaders.contains("host")) {
      throw S3AuthException.accessDenied("The header host must be signed.");
    }
    for (String name : head.headers().keySet()) {
      if (name.startsWith("x-amz-")
          && !name.equals(Authenticated.PAYLOAD_HEADER)
          && !name.equals("x-amz-cf-id")
          && !signedHeaders.contains(name)) {
        throw S3AuthException.accessDenied("The header " + name + " is present but not signed.")
            .with("HeadersNotSigned", name);
      }
    }
  }
}

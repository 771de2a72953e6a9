package dev.trivet.api.auth;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.util.Base64URL;
import java.text.ParseException;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A token's claims: a user, the auth revision at which it was issued, and its expiry.
 *
 * <p>Source: RFC 7519; the claims are etcd's. Unlike in etcd, a token without an expiry is invalid.
 *
 * @param startsMillis the start of validity, in milliseconds since the epoch
 * @param endsMillis the end of validity, exclusive
 */
record Jwt(String user, long authRevision, long startsMillis, long endsMillis) {
  /** Longer than any issued token, because user names have at most 1,024 bytes. */
  private static final int MAX_LETTERS = 8_192;

  private static final double MILLIS = 1_000;

  boolean isValidAt(long millis) {
    return startsMillis <= millis && millis < endsMillis;
  }

  /** The signed token. The expiry is written in whole seconds. */
  String signedBy(JwtKey key) {
    JWSHeader header =
        new JWSHeader.Builder(JWSAlgorithm.parse(key.algorithm())).type(JOSEObjectType.JWT).build();
    Map<String, Object> claims =
        new TreeMap<>(
            Map.of("exp", endsMillis / 1_000, "revision", authRevision, "username", user));
    byte[] content = new JWSObject(header, new Payload(claims)).getSigningInput();
    return new String(content, US_ASCII) + "." + Base64URL.encode(key.sign(content));
  }

  /**
   * The claims of a token that this key has signed, or null otherwise. Verification always uses the
   * key's algorithm, whichever one the token names. Does not check the validity period.
   */
  static @Nullable Jwt of(String token, JwtKey key) {
    try {
      // The signature comes first, so that no unauthenticated JSON is parsed.
      if (token.length() > MAX_LETTERS || !isSigned(token, key)) {
        return null;
      }
      JWSObject parsed = JWSObject.parse(token);
      JWSHeader header = parsed.getHeader();
      // No critical header extension is supported, so reject all (RFC 7515, 4.1.11).
      if (!header.getAlgorithm().getName().equals(key.algorithm())
          || header.getCriticalParams() != null) {
        return null;
      }
      Map<String, Object> claims = parsed.getPayload().toJSONObject();
      return claims == null ? null : of(claims);
    } catch (IllegalArgumentException | ParseException _) {
      return null;
    }
  }

  private static @Nullable Jwt of(Map<String, Object> claims) {
    if (claims.get("username") instanceof String user
        && !user.isEmpty()
        && claims.get("revision") instanceof Number revision
        && claims.get("exp") instanceof Number ends
        && claims.getOrDefault("nbf", Double.NEGATIVE_INFINITY) instanceof Number starts) {
      return new Jwt(
          user,
          revision.longValue(),
          (long) (starts.doubleValue() * MILLIS),
          (long) (ends.doubleValue() * MILLIS));
    }
    return null;
  }

  /** Uses the JDK's Base64 decoder, because that of Nimbus skips illegal characters. */
  private static boolean isSigned(String token, JwtKey key) {
    int dot = token.lastIndexOf('.');
    return dot > 0
        && key.isRight(
            token.substring(0, dot).getBytes(US_ASCII),
            Base64.getUrlDecoder().decode(token.substring(dot + 1)));
  }
}

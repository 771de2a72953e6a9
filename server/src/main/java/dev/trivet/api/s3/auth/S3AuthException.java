package dev.trivet.api.s3.auth;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;

/** A request was rejected for its signature, its body's framing or the caller's permissions. */
public final class S3AuthException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String code;
  private final int httpStatus;
  private final LinkedHashMap<String, String> details = new LinkedHashMap<>();

  S3AuthException(int httpStatus, String code, String message) {
    super(message, null, false, false);
    this.code = code;
    this.httpStatus = httpStatus;
  }

  static S3AuthException badRequest(String code, String message) {
    return new S3AuthException(400, code, message);
  }

  static S3AuthException accessDenied(String message) {
    return new S3AuthException(403, "AccessDenied", message);
  }

  static S3AuthException unknownKey(String accessKeyId) {
    return new S3AuthException(
        403, "InvalidAccessKeyId", "The access key '" + accessKeyId + "' does not exist.");
  }

  static S3AuthException wrongSignature(String what) {
    return new S3AuthException(
        403,
        "SignatureDoesNotMatch",
        "The signature of "
            + what
            + " does not match. Check the secret key and signing method, and that no proxy changes the host, path or signed headers.");
  }

  /** Adds an element to the error document. */
  S3AuthException with(String element, String text) {
    details.put(element, text);
    return this;
  }

  /** Adds signed bytes as text and, as Amazon S3 does, in hexadecimal. */
  S3AuthException withBytes(String element, byte[] bytes) {
    return with(element, new String(bytes, StandardCharsets.UTF_8))
        .with(element + "Bytes", HexFormat.ofDelimiter(" ").formatHex(bytes));
  }

  /** The extra elements of the error document, in order. */
  public Map<String, String> details() {
    return Collections.unmodifiableMap(details);
  }

  /** S3's error code, such as {@code SignatureDoesNotMatch}. */
  public String code() {
    return code;
  }

  public int httpStatus() {
    return httpStatus;
  }
}

package dev.trivet.cli.internal.s3import;

import java.io.IOException;
import java.util.Set;

/** An error response of the source. */
final class SourceRejection extends IOException {
  private static final long serialVersionUID = 1;
  private static final int MAX_BODY_BYTES = 64 << 10;
  private static final Set<Integer> TRANSIENT_STATUSES = Set.of(408, 429, 500, 502, 503, 504);
  private static final Set<String> TRANSIENT_CODES = Set.of("RequestTimeout", "SlowDown");

  private final int status;
  private final String code;

  private SourceRejection(int status, String code, String message) {
    super("the source responded %d %s %s".formatted(status, code, message).strip());
    this.status = status;
    this.code = code;
  }

  static SourceRejection of(SourceResponse response) {
    try {
      SourceXml error = SourceXml.parse(response.text(MAX_BODY_BYTES));
      return new SourceRejection(response.status(), error.textOf("Code"), error.textOf("Message"));
    } catch (IOException _) {
      return new SourceRejection(response.status(), "", ""); // Such as a proxy's error page.
    }
  }

  int status() {
    return status;
  }

  boolean isTransient() {
    return TRANSIENT_STATUSES.contains(status) || TRANSIENT_CODES.contains(code) || isClockSkew();
  }

  boolean isClockSkew() {
    return code.equals("RequestTimeTooSkewed");
  }

  /** Whether the server lacks the requested configuration, or the entire feature. */
  boolean isAbsence() {
    return (status == 404 && !code.equals("NoSuchBucket"))
        // MinIO sends this with the status 400.
        || code.equals("NoSuchObjectLockConfiguration")
        || isUnsupported();
  }

  boolean isUnsupported() {
    return status == 405 || status == 501 || code.endsWith("NotImplemented");
  }

  /** Whether the server names the object as missing, and not one of its subresources. */
  boolean isMissingObject() {
    return code.equals("NoSuchKey") || code.equals("NoSuchVersion");
  }

  /** A failure to read something, which names the right to it if that is what is missing. */
  static IOException cannotRead(String what, String right, IOException cause) {
    boolean isDenied = cause instanceof SourceRejection rejection && rejection.status == 403;
    return new IOException(
        "cannot read "
            + what
            + (isDenied ? ", which needs the right " + right : "")
            + ": "
            + cause.getMessage(),
        cause);
  }
}

package dev.trivet.backup.storage;

import dev.trivet.localio.FileErrors;
import java.io.IOException;
import java.time.Instant;
import java.util.Set;

/** An error response of the server. */
public final class S3Rejection extends IOException {
  private static final long serialVersionUID = 1;
  private static final int MAX_BODY_BYTES = 64 << 10;
  private static final Set<Integer> TRANSIENT_STATUSES = Set.of(408, 429, 500, 502, 503, 504);
  private static final Set<String> TRANSIENT_CODES =
      Set.of("InternalError", "OperationAborted", "RequestTimeout", "SlowDown");

  private final int status;
  private final String code;
  private final Instant date;

  private S3Rejection(S3Response response, String code, String message) {
    super(
        "the server responded %d %s %s"
            .formatted(response.status(), code, FileErrors.shortLine(message))
            .strip());
    this.status = response.status();
    this.date = response.date();
    this.code = code;
  }

  public static S3Rejection of(S3Response response) {
    try {
      S3Xml error = S3Xml.parse(response.text(MAX_BODY_BYTES));
      return new S3Rejection(response, error.textOf("Code"), error.textOf("Message"));
    } catch (IOException _) {
      return new S3Rejection(response, "", ""); // Such as a proxy's error page.
    }
  }

  public int status() {
    return status;
  }

  /** Whether the response has S3's error document, unlike a proxy's page. */
  public boolean hasCode() {
    return !code.isEmpty();
  }

  /** The server's time. */
  Instant date() {
    return date;
  }

  public boolean isTransient() {
    return TRANSIENT_STATUSES.contains(status)
        || (status >= 520 && status <= 524) // Cloudflare cannot reach its origin.
        || TRANSIENT_CODES.contains(code)
        || isClockSkew();
  }

  public boolean isClockSkew() {
    return code.equals("RequestTimeTooSkewed");
  }

  /** Whether the server lacks the requested configuration, or the entire feature. */
  public boolean isAbsence() {
    return (status == 404 && !code.equals("NoSuchBucket"))
        // MinIO sends this with the status 400.
        || code.equals("NoSuchObjectLockConfiguration")
        || isUnsupported();
  }

  public boolean isUnsupported() {
    return status == 405 || status == 501 || code.endsWith("NotImplemented");
  }

  /** Whether the server names the object as missing, and not one of its subresources. */
  public boolean isMissingObject() {
    return code.equals("NoSuchKey") || code.equals("NoSuchVersion");
  }

  /** A failure to read something, which names the right to it if that is what is missing. */
  public static IOException cannotRead(String what, String right, IOException cause) {
    boolean isDenied = cause instanceof S3Rejection rejection && rejection.status == 403;
    return new IOException(
        "cannot read "
            + what
            + (isDenied ? ", which needs the right " + right : "")
            + ": "
            + cause.getMessage(),
        cause);
  }
}

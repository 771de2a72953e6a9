package dev.trivet.driver.csi.kubernetes;

import org.jspecify.annotations.Nullable;

/** A request to the Kubernetes API failed. */
public final class ApiException extends RuntimeException {
  public static final int NOT_FOUND = 404;
  public static final int CONFLICT = 409;
  private static final long serialVersionUID = 1;

  private final int status;

  ApiException(int status, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.status = status;
  }

  /** The HTTP status; 0 without a usable response, when the request may have been applied. */
  public int status() {
    return status;
  }
}

package dev.trivet.api.port.http;

/** Handles the requests for one path. Called concurrently, on virtual threads. */
@FunctionalInterface
public interface HttpHandler {
  /**
   * Handles a request, and may block. An exception becomes a plain-text response according to its
   * {@link dev.trivet.errors.ErrorCode}.
   *
   * @throws InterruptedException when the port closes
   */
  HttpReply handle(HttpCall call) throws InterruptedException;

  /**
   * Whether the paths of this handler are closed to web pages of other origins, whatever {@link
   * CrossOrigin} allows. This includes streaming handlers below a handler's prefix.
   */
  default boolean isSameOriginOnly() {
    return false;
  }
}

package dev.trivet.client.internal.session;

import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.SessionResponse;

/** Observes a session. Methods are called on any thread, and must not block. */
public interface SessionListener {
  SessionListener NONE = new SessionListener() {};

  /** The session was opened or renewed. Called before the response makes it certain for longer. */
  default void renewed(SessionResponse response) {}

  /** A renewal failed and will be retried. */
  default void renewalFailed(TrivetException error) {}

  /** The renewals have stopped although the session was not closed. */
  default void lost() {}

  /** The session could not be closed on the cluster, where it will expire. */
  default void closeFailed(TrivetException error) {}

  /**
   * An attempt of a mutation may have been applied. Called before its caller learns the result.
   *
   * @param logIndex of the response; 0 if the outcome is unknown
   */
  default void mutated(MutateRequest request, long logIndex) {}

  /** Precedes the first attempt of a call. */
  default void callBegan(String method) {}

  /** Follows the last attempt of a call. */
  default void callEnded(String method) {}

  default void attemptFailed() {}

  default void retrying(String method, TrivetException error) {}

  /** A call fails with an error that was retried until a limit was reached. */
  default void givenUp(String method, TrivetException error) {}
}

package dev.trivet.errors;

/** What an error says about its request, and therefore whether a retry is safe and can help. */
public enum Effect {
  /**
   * The request's final result. It depends only on the request, or is stored with its id, so it
   * also holds for an earlier attempt whose response was lost.
   */
  REJECTED,

  /**
   * This attempt was not applied, for a reason that usually ends soon. Any request may be retried.
   */
  NOT_APPLIED,

  /** This attempt may have been applied. Only an idempotent request may be retried. */
  UNKNOWN,

  /** This attempt was not applied, and may be retried with a new token. */
  UNAUTHENTICATED,

  /**
   * This attempt was not applied, because a long operation or a repair must finish first. Only
   * callers that wait for such things retry.
   */
  BLOCKED,

  /** The request is not retried. The error does not show that it had no effect. */
  FAILED
}

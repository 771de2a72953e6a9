package dev.trivet.chaos.history.set;

/** A call on a grow-only set. */
public sealed interface SetCall {
  /**
   * No element is added twice, not even after a rejection. Where the content counts, of a blob or a
   * file, the element is its name with its digest. Returns {@link SetResponse.Added}.
   */
  record Add(String element) implements SetCall {}

  /** Returns {@link SetResponse.Elements}. */
  record ReadAll() implements SetCall {}
}

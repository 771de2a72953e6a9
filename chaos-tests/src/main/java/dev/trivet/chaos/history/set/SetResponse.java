package dev.trivet.chaos.history.set;

import java.util.List;

/** A response of a set. */
public sealed interface SetResponse {
  /** The element is guaranteed to stay. */
  record Added() implements SetResponse {}

  /**
   * All elements.
   *
   * @param elements in any order, as often as they were found
   * @param rewritten those of them that were written more than once
   */
  record Elements(List<String> elements, List<String> rewritten) implements SetResponse {
    /** Copies the elements. */
    public Elements {
      elements = List.copyOf(elements);
      rewritten = List.copyOf(rewritten);
    }

    /** Each of which was written once. */
    public Elements(List<String> elements) {
      this(elements, List.of());
    }
  }
}

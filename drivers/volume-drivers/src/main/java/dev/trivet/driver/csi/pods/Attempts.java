package dev.trivet.driver.csi.pods;

import dev.trivet.driver.csi.kubernetes.ApiException;
import dev.trivet.errors.TrivetException;
import java.util.function.Consumer;

/** Keeps one failing object from holding up the others. */
final class Attempts {
  private Attempts() {}

  /** Runs the action for every item, and then throws the first failure. */
  static <T> void forEach(Iterable<T> items, Consumer<T> action) {
    RuntimeException first = null;
    for (T item : items) {
      try {
        action.accept(item);
      } catch (ApiException | TrivetException e) {
        first = first == null ? e : first;
      }
    }
    if (first != null) {
      throw first;
    }
  }
}

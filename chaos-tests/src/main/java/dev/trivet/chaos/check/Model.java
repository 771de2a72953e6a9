package dev.trivet.chaos.check;

import dev.trivet.chaos.history.Operation;
import java.util.List;
import java.util.Optional;

/**
 * The sequential specification of one object.
 *
 * @param <S> its state: a value with equals and hashCode
 * @param <C> the type of calls
 * @param <R> the type of responses
 */
public interface Model<S, C, R> {
  /** The object that a call is for. Different objects are checked separately. */
  String key(C call);

  /** The state before the first call. */
  S initial();

  /**
   * The state after a call, or nothing if the object cannot give this response in this state.
   *
   * @param state before the call
   */
  Optional<S> answered(S state, C call, R response);

  /**
   * The state after a call whose result is unknown.
   *
   * @param state before the call
   */
  S unanswered(S state, C call);

  /**
   * Returns the same history of one object, with unknown calls made equal where no response can
   * distinguish them. Fewer distinct calls make the check faster. Only calls may differ.
   */
  default List<Operation<C, R>> simplified(List<Operation<C, R>> operations) {
    return operations;
  }
}

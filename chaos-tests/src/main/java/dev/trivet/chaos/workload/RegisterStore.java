package dev.trivet.chaos.workload;

import dev.trivet.chaos.history.register.RegisterCall;
import dev.trivet.chaos.history.register.RegisterResponse;
import dev.trivet.errors.TrivetException;
import java.util.List;

/** The storage behind {@link Registers}. Thread-safe. */
interface RegisterStore {
  /** Makes what must be there before the first call. */
  default void prepare(List<String> endpoints) throws InterruptedException {
    // Nothing.
  }

  /**
   * Makes one call.
   *
   * @throws TrivetException as our client does
   */
  RegisterResponse ask(WorkloadClients.Client client, RegisterCall call);

  /** Whether its responses include the store's revision. */
  boolean tellsRevisions();
}

package dev.trivet.chaos.history.list;

import java.util.List;

/**
 * The response of a committed transaction.
 *
 * @param reads what was found, one for each {@link Step.Read}, in their order
 * @param revision of the store when it was done, its own if it appended; 0 if the response has none
 */
public record TransactionResponse(List<List<Long>> reads, long revision) {
  /** Copies the reads. */
  public TransactionResponse {
    reads = reads.stream().map(List::copyOf).toList();
  }
}

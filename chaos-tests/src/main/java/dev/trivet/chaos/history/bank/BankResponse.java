package dev.trivet.chaos.history.bank;

import java.util.Map;

/** A response of the bank. */
public sealed interface BankResponse {
  /** The money was moved. */
  record Transferred() implements BankResponse {}

  /** All accounts at one time. */
  record Balances(Map<String, Long> balances) implements BankResponse {
    /** Copies the balances. */
    public Balances {
      balances = Map.copyOf(balances);
    }
  }
}

package dev.trivet.chaos.history.bank;

/** A call on accounts that cannot be overdrawn. */
public sealed interface BankCall {
  /** Rejected if the balance is too low; returns {@link BankResponse.Transferred}. */
  record Transfer(String from, String to, long amount) implements BankCall {}

  /** Returns {@link BankResponse.Balances}. */
  record ReadAll() implements BankCall {}
}

package dev.trivet.chaos.history.register;

/** A call on one key. */
public sealed interface RegisterCall {
  /** The key that it addresses. */
  String key();

  /** Returns {@link RegisterResponse.Value} or {@link RegisterResponse.Absent}. */
  record Get(String key) implements RegisterCall {}

  /** Returns {@link RegisterResponse.Done}. */
  record Put(String key, String value) implements RegisterCall {}

  /** Puts the value if the key is absent; returns {@link RegisterResponse.Swapped}. */
  record Create(String key, String value) implements RegisterCall {}

  /**
   * Puts the value if the key has the expected one, and not if it is absent; returns {@link
   * RegisterResponse.Swapped}.
   */
  record CompareAndSet(String key, String expected, String value) implements RegisterCall {}

  /** Returns {@link RegisterResponse.Deleted}. */
  record Delete(String key) implements RegisterCall {}
}

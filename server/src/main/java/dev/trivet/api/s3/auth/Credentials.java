package dev.trivet.api.s3.auth;

import org.jspecify.annotations.Nullable;

/** Looks up access keys. Thread-safe. */
@FunctionalInterface
public interface Credentials {
  /** Returns null if there is no such key. May block. */
  @Nullable Credential find(String accessKeyId);

  /** Notes a request whose signature was right. Does not wait for the log. */
  default void noteUse(Credential credential) {}
}

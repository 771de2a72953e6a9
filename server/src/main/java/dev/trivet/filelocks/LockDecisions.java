package dev.trivet.filelocks;

import dev.trivet.proto.sessions.LockTurn;
import dev.trivet.proto.sessions.LocksDecision;
import dev.trivet.proto.sessions.LocksRequest;
import java.util.concurrent.CompletableFuture;

/**
 * Decides the requests of authorized mounts for locks. The futures fail with {@link
 * dev.trivet.errors.TrivetException}. Thread-safe.
 */
public interface LockDecisions {
  /** May read the store, but waits for nothing else. */
  CompletableFuture<LocksDecision> decide(LocksRequest request);

  /** Follows a decision that has queued the request. */
  CompletableFuture<LockTurn> awaitTurn(LocksRequest request);
}

package dev.trivet.api.auth;

import dev.trivet.proto.log.AuthResult;
import dev.trivet.proto.log.Principal;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.store.Rows;
import org.jspecify.annotations.Nullable;

/** Issues and verifies tokens. Thread-safe, and non-blocking unless a method says otherwise. */
interface Tokens {
  /**
   * Issues a token. May block.
   *
   * @throws dev.trivet.errors.TrivetException AUTH_FAILED when the password was changed meanwhile;
   *     AUTH_NOT_ENABLED, TOO_MANY_REQUESTS, AUTH_VERIFY_ONLY
   */
  AuthResult give(VerifiedLogin password);

  /**
   * The principal of a token, or null if the token is invalid.
   *
   * @param rows this node's rows
   * @param rules read after the rows were opened
   * @throws dev.trivet.errors.TrivetException AUTH_REVISION_OLD
   */
  @Nullable Principal principal(String token, Rows rows, AccessRules rules);

  /**
   * Whether the token may be valid although this node does not know it yet, because it is lagging.
   */
  boolean isAhead(String token, Rows rows);
}

package dev.trivet.api.auth;

import dev.trivet.proto.log.AuthResult;
import dev.trivet.proto.log.Principal;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.store.Rows;
import org.jspecify.annotations.Nullable;

/** Signed tokens for clients, and stored ones for the console, because a logout must end them. */
record SignedOrStoredTokens(Tokens signed, Tokens stored) implements Tokens {
  @Override
  public AuthResult give(VerifiedLogin password) {
    // A node of an older version accepts only signed tokens.
    boolean isStored =
        Authentication.IS_SESSION.get() && password.featureLevel() >= FeatureLevel.VERSION_0_7;
    return (isStored ? stored : signed).give(password);
  }

  @Override
  public @Nullable Principal principal(String token, Rows rows, AccessRules rules) {
    return kindOf(token).principal(token, rows, rules);
  }

  @Override
  public boolean isAhead(String token, Rows rows) {
    return kindOf(token).isAhead(token, rows);
  }

  private Tokens kindOf(String token) {
    return SimpleTokens.idOf(token) == 0 ? signed : stored;
  }
}

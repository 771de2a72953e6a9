package dev.trivet.client.internal.rpc;

import dev.trivet.client.internal.input.SecretText;
import dev.trivet.errors.ErrorCode;

/**
 * The credentials of a client.
 *
 * @param user empty for an anonymous client, which works while authentication is off
 */
public record Login(String user, String password) {
  public static final Login ANONYMOUS = new Login("", "");

  /**
   * Validates the credentials.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the name is empty
   */
  public static Login of(String user, String password) {
    if (user.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the user name is empty");
    }
    return new Login(user, password);
  }

  /** The same user with no byte order mark or white space around the password. */
  Login trimmed() {
    return new Login(user, SecretText.trim(password));
  }

  boolean isUser() {
    return !user.isEmpty();
  }

  /** Omits the password, because this may be logged. */
  @Override
  public String toString() {
    return "Login[user=" + user + "]";
  }
}

package dev.trivet.client.internal.rpc;

import dev.trivet.client.internal.input.SecretText;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The logins that a client tries, in order, when it needs a token. The one that last worked stays
 * among them, so a password file may be changed before the password itself. Thread-safe.
 */
public final class Logins {
  private final @Nullable Path passwordFile;
  private final AtomicInteger withoutResponse = new AtomicInteger();
  private volatile Login accepted;
  private volatile Login offered = Login.ANONYMOUS;

  /**
   * Starts with the configured login.
   *
   * @param passwordFile is read again for each token; null if the password is fixed
   */
  public Logins(Login first, @Nullable Path passwordFile) {
    this.accepted = first;
    this.passwordFile = passwordFile;
  }

  /**
   * Reads a password, without its trailing newline.
   *
   * @throws TrivetException INVALID_ARGUMENT if the file cannot be read
   */
  public static String readPassword(Path file) {
    try {
      return SecretText.decode(TextInput.bytesOf(file)).replaceFirst("\\R\\z", "");
    } catch (CharacterCodingException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the password file " + file + " is not UTF-8 text", e);
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the password file " + file + " cannot be read: " + e, e);
    }
  }

  /** The login that last worked, or else the first one. */
  public Login accepted() {
    return accepted;
  }

  boolean hasUser() {
    return accepted.isUser();
  }

  /** The login of the password file as it is now, or else the one that last worked. */
  public Login current() {
    Login known = accepted;
    // A pipe can be read only once, and opening it again may block.
    if (passwordFile == null || !Files.isRegularFile(passwordFile)) {
      return known;
    }
    try {
      return new Login(known.user(), readPassword(passwordFile));
    } catch (TrivetException _) {
      // The file is being replaced.
      return known;
    }
  }

  /** Each password as given precedes its trimmed form, because spaces may belong to it. */
  List<Login> candidates() {
    List<Login> all =
        Stream.of(current(), offered, accepted)
            .filter(Login::isUser)
            .flatMap(login -> Stream.of(login, login.trimmed()))
            .distinct()
            .collect(Collectors.toCollection(ArrayList::new));
    Collections.rotate(all, -withoutResponse.get());
    return all;
  }

  /**
   * Makes the next attempt begin with another candidate. On a busy node, the check of a wrong
   * password can time out every time, and would keep the valid one from being tried.
   */
  void noteMissingResponse() {
    withoutResponse.incrementAndGet();
  }

  void accept(Login login) {
    withoutResponse.set(0);
    accepted = login;
  }

  /**
   * Adds another process's login. It never replaces the user, to whom the sessions belong.
   *
   * @param isVerified whether it is known to work; only then does a client without a user take it
   */
  public void offer(Login login, boolean isVerified) {
    if (login.user().equals(accepted.user())) {
      offered = login;
    } else if (isVerified && !hasUser()) {
      accepted = login;
    }
  }
}

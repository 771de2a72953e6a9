package dev.trivet.cli.auth;

import dev.trivet.client.internal.input.SecretText;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads the password that a command assigns to a user. */
public final class NewPassword {
  private static final int MAX_BYTES = 4096;

  private NewPassword() {}

  /** The name in {@code USER[:PASSWORD]}. */
  public static String userIn(String given) {
    int colon = given.indexOf(':');
    return colon < 0 ? given : given.substring(0, colon);
  }

  /** From {@code USER:PASSWORD}, else the file, else the terminal, else standard input. */
  public static String read(String given, @Nullable Path file) {
    int colon = given.indexOf(':');
    if (colon >= 0 && file != null) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "give USER:PASSWORD or --new-password-file, not both");
    }
    String password = colon >= 0 ? given.substring(colon + 1) : read(file, NewPassword::prompt);
    if (password.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the new password is empty");
    }
    return password;
  }

  /** The same for a password that a user has already, so the terminal asks once. */
  static String readPresent(String user, @Nullable Path file) {
    return read(
        file,
        console ->
            new String(
                Objects.requireNonNullElse(
                    console.readPassword("Password of %s: ", user), new char[0])));
  }

  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null again when there is no terminal.
  private static String read(@Nullable Path file, Function<Console, String> prompt) {
    try {
      if (file != null) {
        try (InputStream in = Files.newInputStream(file)) {
          return read(in);
        }
      }
      Console console = System.console();
      return console != null && console.isTerminal() ? prompt.apply(console) : read(System.in);
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot read the password: %s: %s"
              .formatted(file == null ? "standard input" : file, FileErrors.reason(e)),
          e);
    }
  }

  private static String read(InputStream in) throws IOException {
    byte[] bytes = in.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a password can have at most " + MAX_BYTES + " bytes");
    }
    return SecretText.trim(SecretText.decode(bytes));
  }

  private static String prompt(Console console) {
    char[] first = console.readPassword("New password: ");
    char[] second = console.readPassword("Repeat it: ");
    if (first == null || !Arrays.equals(first, second)) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the passwords do not match");
    }
    return new String(first);
  }
}

package dev.trivet.client;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.client.internal.input.SecretText;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.client.internal.rpc.Logins;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files as editors save them. */
final class InputFilesTest {
  private static final String MARKED = "\uFEFF sésame \r\n";

  @TempDir private Path directory;

  @Test
  void textMayHaveAByteOrderMarkButNoOtherEncoding() throws IOException {
    Path utf8 = Files.writeString(directory.resolve("utf8"), MARKED);
    Path utf16 = Files.writeString(directory.resolve("utf16"), MARKED, UTF_16LE);

    assertThat(TextInput.read(utf8)).isEqualTo(" sésame \r\n");
    assertThatThrownBy(() -> TextInput.read(utf16)).isInstanceOf(CharacterCodingException.class);
  }

  /**
   * A node of 0.6.0 has stored the first form as root's password, and other commands the second.
   */
  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aFileGivesTheSecretThatItAlwaysGave(String encoding) throws IOException {
    Path file = Files.writeString(directory.resolve("secret"), MARKED, Charset.forName(encoding));

    assertThat(Logins.readPassword(file)).isEqualTo("\uFEFF sésame ");
    assertThat(SecretText.trim(SecretText.decode(Files.readAllBytes(file)))).isEqualTo("sésame");
  }
}

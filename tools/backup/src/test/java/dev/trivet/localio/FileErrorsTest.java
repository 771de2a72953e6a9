package dev.trivet.localio;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.MalformedInputException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import org.junit.jupiter.api.Test;

final class FileErrorsTest {
  @Test
  void aQuotedCauseIsDescribedAndItsFileIsNamedOnce() {
    assertThat(describe("cannot read /a", new NoSuchFileException("/a")))
        .isEqualTo("cannot read /a: no such file or directory");
    assertThat(describe("cannot read the key", new AccessDeniedException("/a")))
        .isEqualTo("cannot read the key: /a: permission denied");
    assertThat(describe("cannot read /a", new MalformedInputException(1)))
        .isEqualTo("cannot read /a: the content is not UTF-8 text");
    assertThat(describe("cannot read /a", new IOException("Is a directory")))
        .isEqualTo("cannot read /a: Is a directory");
  }

  private static String describe(String what, IOException cause) {
    return FileErrors.messageOf(new IllegalStateException(what + ": " + cause, cause));
  }
}

package dev.trivet.localio;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.MalformedInputException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PlainMessagesTest {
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

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "UNKNOWN: java.nio.channels.ClosedChannelException | UNKNOWN: closed channel",
        "x: io.netty.channel.AbstractChannel$AnnotatedConnectException: refused | x: refused",
        "io.grpc.StatusRuntimeException: java.io.IOException: broken | broken",
        "no such key: 'java.io.IOException' | no such key: 'java.io.IOException'",
        "no such volume: com.acme.LastError | no such volume: com.acme.LastError"
      })
  void classNamesAreRemovedButNotTheUsersText(String message, String expected) {
    assertThat(PlainMessages.of(message)).isEqualTo(expected);
  }

  private static String describe(String what, IOException cause) {
    return PlainMessages.of(new IllegalStateException(what + ": " + cause, cause));
  }
}

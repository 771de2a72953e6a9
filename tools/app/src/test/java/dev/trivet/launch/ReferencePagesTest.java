package dev.trivet.launch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The generated pages of the manual match the code. */
final class ReferencePagesTest {
  private static final Path REFERENCE = Path.of("../../docs/reference");
  private static final String REGENERATE =
      "./trivet test -pl tools/app -am -Dsurefire.failIfNoSpecifiedTests=false"
          + " -Dtest=ReferencePagesTest -Dtrivet.docs.write=true";

  @Test
  void theCommandReferenceIsCurrent() throws IOException {
    requireCurrent("cli.md", CliReference.render());
  }

  @Test
  void theErrorReferenceIsCurrent() throws IOException {
    StringBuilder page =
        new StringBuilder(
            """
            # Error codes

            <!-- Generated from ErrorCode by ReferencePagesTest. Do not edit. -->

            Codes are stable; messages often add detail. The code is in the CLI's [JSON errors](scripting.md#exit-codes-and-errors), in
            `TrivetException.code()` and in the gRPC trailer `trivet-error`.

            | Code | Message | What to do | Exit code | gRPC status |
            |---|---|---|---|---|
            """);
    Stream.of(ErrorCode.values())
        .sorted(Comparator.comparing(ErrorCode::name))
        .forEach(
            code ->
                page.append(
                    "| `%s` | %s | %s | %d | `%s` |\n"
                        .formatted(
                            code,
                            CliReference.escape(code.text()),
                            CliReference.escape(code.nextStep()),
                            code.exitCode(),
                            code.grpcCode())));

    requireCurrent("errors.md", page.toString());
  }

  private static void requireCurrent(String name, String expected) throws IOException {
    Path page = REFERENCE.resolve(name);
    if (Boolean.getBoolean("trivet.docs.write")) {
      Files.writeString(page, expected);
    }
    assertThat(page)
        .as("%s is stale. Regenerate it with:%n%s%n", name, REGENERATE)
        .content(UTF_8)
        .isEqualTo(expected);
  }
}

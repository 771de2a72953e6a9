package dev.trivet.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("system")
final class LostPartsTest {
  @TempDir Path folder = Path.of("");

  @ParameterizedTest
  @ValueSource(strings = {"raft", "store", "extents"})
  void aNodeThatLostAPartOfItsDataDoesNotGoOnUnderItsIdentity(String part) throws Exception {
    NodeOptions options = Alone.in(folder);
    for (int start = 0; start < 2; start++) {
      Node.start(options, LostPartsTest::fatal).close();
    }

    delete(options.data().resolve(part));

    assertThatThrownBy(() -> Node.start(options, LostPartsTest::fatal).close())
        .isInstanceOf(TrivetException.class)
        .extracting(refusal -> ((TrivetException) refusal).code())
        .isEqualTo(ErrorCode.DATA_CORRUPT);
  }

  private static void delete(Path root) throws IOException {
    try (var files = Files.walk(root)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private static void fatal(Throwable cause) {
    throw new AssertionError(cause);
  }
}

package dev.trivet.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Compares the manual's samples of output with what the commands print. */
public final class Samples {
  private static final Pattern BLOCK = Pattern.compile("(?s)```text\\n(.*?)```");
  private static final Pattern ID_OR_NUMBER =
      Pattern.compile("\\b[0-9a-f]{12,}\\b|\\d+(?:[.,]\\d+)*");

  private Samples() {}

  /**
   * Checks that the output has each line of the first {@code text} block below a heading. Numbers,
   * IDs and spacing may differ, and three dots mark an omission.
   *
   * @param page relative to the directory docs
   */
  public static void assertShown(String page, String heading, String output) throws IOException {
    String text = Files.readString(Path.of("../docs", page));
    assertThat(text).contains("# " + heading + "\n");
    String sample =
        BLOCK
            .matcher(text.substring(text.indexOf("# " + heading + "\n")))
            .results()
            .findFirst()
            .orElseThrow()
            .group(1);
    assertThat(normalize(output))
        .as("the sample below '%s' in %s is from this output:%n%s", heading, page, output)
        .containsAll(normalize(sample));
  }

  private static List<String> normalize(String text) {
    return ID_OR_NUMBER
        .matcher(text)
        .replaceAll("0")
        .lines()
        .map(line -> line.strip().replaceAll("\\s+", " "))
        .filter(line -> !line.isEmpty() && !line.equals("..."))
        .toList();
  }
}

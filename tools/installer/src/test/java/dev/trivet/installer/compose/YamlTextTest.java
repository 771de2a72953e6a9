package dev.trivet.installer.compose;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class YamlTextTest {
  @Test
  void scalarsKeepTheirTextAndMergesAreResolved() {
    Json read =
        YamlText.parse(
            """
            base: &base {a: 1.10, b: no}
            service: {<<: *base, c: 0755, d: !override [22:22], e: 7}
            """);

    assertThat(read.at("service"))
        .isEqualTo(Json.parse("{a: '1.10', b: 'no', c: '0755', d: ['22:22'], e: 7}"));
  }

  @Test
  void aTextThatAnyParserCouldMisreadGetsQuotes() {
    for (String text :
        List.of("n", "Off", "1e3", "0o17", "22:22", "", "a: b", "a #b", "a\nb", "~", "a:")) {
      Json document = Json.of(Map.of("key", text));

      assertThat(YamlText.format(document)).contains("key: \"");
      assertThat(YamlText.parse(YamlText.format(document))).isEqualTo(document);
    }
  }
}

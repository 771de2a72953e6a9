package dev.trivet.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import org.junit.jupiter.api.Test;

final class YamlTest {
  @Test
  void theLayoutIsThatOfTheReleases() throws InvalidProtocolBufferException {
    String text = "a long line ".repeat(20);
    String json =
        """
        {"kvs":[{"version":"1","level":2}],"more":true,"map":{},"list":[],"text":"TEXT"}\
        """;

    assertThat(Yaml.of("{}")).isEqualTo("{}\n");
    assertThat(Yaml.of(json.replace("TEXT", text)))
        .isEqualTo(
            """
            kvs:
            - version: "1"
              level: 2.0
            more: true
            map: {}
            list: []
            text: "%s"
            """
                .formatted(text));
  }

  @Test
  void keysAndValuesThatLookLikeYamlKeepTheirMeaning() throws InvalidProtocolBufferException {
    String json =
        """
        {"a: b":"c: d","#":"\\n\\t\\u0000\\"ü","no":"no","1":[[1.5E12,null],["~"]],"":" "}\
        """;
    org.yaml.snakeyaml.Yaml parser = new org.yaml.snakeyaml.Yaml();

    assertThat(parser.<Object>load(Yaml.of(json))).isEqualTo(parser.load(json));
  }
}

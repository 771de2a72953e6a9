package dev.trivet.docker.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ServiceEditorTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "{TaskTemplate: {}, Networks: [{Target: back}]}",
        "{TaskTemplate: {Networks: [{Target: back}]}, Networks: [{Target: ignored}]}",
        "{TaskTemplate: {Networks: [{Target: back}]}}"
      })
  void theNetworksOfAnOldClientMoveToWhereEveryDockerReadsThem(String spec) {
    ServiceEditor editor = new ServiceEditor(Json.parse(spec));

    editor.moveNetworksToTask();

    assertThat(editor.json()).isEqualTo(Json.parse("{TaskTemplate: {Networks: [{Target: back}]}}"));
  }
}

package dev.trivet.installer.adopt;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.ServiceSpec;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class OldSettingsTest {
  private static final AdoptionState CHECKPOINT =
      new AdoptionState("here", Set.of("wiki-data"), Set.of(), false, Set.of());

  @Test
  void aServiceGoesBackToTheServerOfItsData() {
    OldSettings old = stack(1, "old", "id1");

    assertThat(specOf(old).task().constraints()).containsExactly("node.id == id1");
    assertThat(specOf(stack(1, "old", "")).task().constraints()).isEmpty();
    assertThat(OldSettings.parse(Json.parse(old.toJson().toString()))).isEqualTo(old);
  }

  @Test
  void aResumedAdoptionKeepsTheEarlierSpecOnlyOfAServiceThatItHasStopped() {
    OldSettings first = stack(1, "old", "");

    assertThat(specOf(stack(0, "old", "").resuming(first)).replicas()).isEqualTo(1);
    assertThat(specOf(stack(1, "new", "").resuming(first)).container().image()).isEqualTo("new");
  }

  private static ServiceSpec specOf(OldSettings settings) {
    return ServiceSpec.parse(requireNonNull(settings.specs().get("wiki_app")));
  }

  private static OldSettings stack(int replicas, String image, String nodeId) {
    Json spec =
        Json.parse(
            "{Name: wiki_app, Mode: {Replicated: {Replicas: %d}}, TaskTemplate: {ContainerSpec: {Image: %s}}}"
                .formatted(replicas, image));
    Json inspected = Json.parse("{State: {Running: %b}}".formatted(replicas > 0));
    return OldSettings.ofStack(
        CHECKPOINT,
        "wiki",
        List.of(ServiceSpec.parse(spec)),
        List.of(new Container("app", PartialResponses.container(inspected))),
        nodeId);
  }
}

package dev.trivet.installer.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.Task;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class StackChangesTest {
  @Test
  void thePlanNamesEachChangeAndNoValueOfAVariable() {
    StackChanges changes =
        new StackChanges(
            Map.of(
                "db",
                spec("db", "Image: db, Env: []"),
                "web",
                spec("web", "Image: 'web:2', Env: ['KEY=new']"),
                "new",
                spec("new", "Image: a")),
            Map.of(
                "db",
                spec("db", "Image: db"),
                "web",
                spec("web", "Image: 'web:1', Env: ['KEY=old']"),
                "old",
                spec("old", "Image: a")));

    assertThat(changes.describe())
        .containsExactlyInAnyOrder(
            "change web: variables, image web:2 to web:1", "create old", "remove new");
  }

  @Test
  void anUpdatedServiceCountsAsUnchangedOnlyIfItsTaskOfThatTimeShowsIt() {
    Service service =
        PartialResponses.service(
            Json.parse(
                "{UpdatedAt: '2027-01-05T00:00:00Z', Spec: {TaskTemplate: {ContainerSpec: {Image: one}}}}"));
    Instant time = Instant.parse("2027-01-03T00:00:00Z");

    assertThat(StackChanges.mayHaveChanged(service, List.of(), time.plus(Duration.ofDays(3))))
        .isFalse();
    assertThat(StackChanges.mayHaveChanged(service, List.of(task(4, "one"), task(2, "one")), time))
        .isFalse();
    assertThat(
            StackChanges.mayHaveChanged(
                service, List.of(task(4, "one"), task(2, "two"), task(1, "one")), time))
        .isTrue();
    assertThat(StackChanges.mayHaveChanged(service, List.of(task(4, "one")), time)).isTrue();
  }

  private static Task task(int day, String image) {
    return PartialResponses.task(
        Json.parse(
            "{CreatedAt: '2027-01-0%dT00:00:00Z', Spec: {ContainerSpec: {Image: %s}}}"
                .formatted(day, image)));
  }

  private static ServiceSpec spec(String name, String container) {
    return ServiceSpec.parse(
        Json.parse(
            "{Name: %s, Mode: {Replicated: {Replicas: 1}}, TaskTemplate: {ContainerSpec: {%s}}}"
                .formatted(name, container)));
  }
}

package dev.trivet.installer.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.Service;
import dev.trivet.proto.log.VolumeRecord;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SecondWritersTest {
  private static final List<VolumeRecord> VOLUMES =
      List.of(
          VolumeRecord.newBuilder().setName("data").build(),
          VolumeRecord.newBuilder().setName("db-1").build(),
          VolumeRecord.newBuilder().setName("files").setShared(true).build(),
          VolumeRecord.newBuilder().setName("spared").setSpares(true).build());

  @Test
  void everyWayToASecondWriterIsNamed() {
    assertThat(
            SecondWriters.find(
                List.of(
                    service("app", 2, "data", false, "stop-first"),
                    service("cron", 1, "data", false, "stop-first"),
                    service("db", 3, "{{.Service.Name}}-{{.Task.Slot}}", false, "start-first")),
                VOLUMES))
        .containsExactly(
            "app and cron write to data",
            "app has 2 replicas on data",
            "db is updated with start-first on db-1");
  }

  @Test
  void readersStoppedServicesSharedVolumesSparesAndSlotsAreFine() {
    assertThat(
            SecondWriters.find(
                List.of(
                    service("app", 1, "data", false, "stop-first"),
                    service("reader", 2, "data", true, "start-first"),
                    service("stopped", 0, "data", false, "start-first"),
                    service("web", 3, "files", false, "start-first"),
                    service("pg", 3, "spared", false, "stop-first"),
                    service("db", 3, "db-{{.Task.Slot}}", false, "stop-first")),
                VOLUMES))
        .isEmpty();
  }

  private static Service service(
      String name, int replicas, String volume, boolean isReadOnly, String order) {
    String json =
        """
        {ID: %1$s, Spec: {Name: %1$s, Mode: {Replicated: {Replicas: %2$d}}, UpdateConfig: {Order: %5$s},
         TaskTemplate: {ContainerSpec: {Image: app, Mounts: [{Type: volume, Source: "%3$s", ReadOnly: %4$s}]}}}}
        """
            .formatted(name, replicas, volume, isReadOnly, order);
    return Service.parse(PartialResponses.complete("/services/" + name, Json.parse(json)));
  }
}

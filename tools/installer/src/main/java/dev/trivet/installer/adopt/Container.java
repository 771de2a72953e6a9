package dev.trivet.installer.adopt;

import dev.trivet.docker.model.DockerContainer;
import dev.trivet.docker.model.MountPoint;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** An old container of a service, as Docker inspects it. */
public record Container(String service, DockerContainer inspected) {
  String id() {
    return inspected.id();
  }

  String name() {
    return inspected.name();
  }

  /** Also while it is paused or restarts. */
  boolean isRunning() {
    return inspected.state().isRunning();
  }

  /** Identifies its last start; empty if it has had none. */
  Optional<String> run() {
    Instant startedAt = inspected.state().startedAt();
    return Optional.of(id() + "@" + startedAt).filter(_ -> startedAt.isAfter(Instant.EPOCH));
  }

  /** Its volumes and bind mounts. */
  List<MountPoint> mounts() {
    return inspected.mounts().stream().filter(each -> !each.type().equals("tmpfs")).toList();
  }
}

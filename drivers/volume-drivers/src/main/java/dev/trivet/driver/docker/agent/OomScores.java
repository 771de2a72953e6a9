package dev.trivet.driver.docker.agent;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerContainer;
import dev.trivet.errors.TrivetException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes Linux kill an application before this server's node or driver when memory is short.
 *
 * <p>A service can ask for that only from Docker 27 on, and a container that asks for it does not
 * start where Docker lacks CAP_SYS_RESOURCE. So a short-lived container sets the scores of running
 * processes, and nothing depends on its success.
 */
final class OomScores {
  private static final Logger LOG = LoggerFactory.getLogger(OomScores.class);

  /** As Docker's own. The kernel deducts half of the server's memory from the process's size. */
  private static final int ADJUSTMENT = -500;

  private static final String HELPER = "trivet-oom-score";
  private static final String NODE_SERVICE = "trivet_node-[0-9]+";

  private final DockerApi docker;

  /** The ids of the running containers that were tried. */
  private final Set<String> tried = new HashSet<>();

  OomScores(DockerApi docker) {
    this.docker = docker;
  }

  void lower(List<ContainerSummary> running) {
    tried.retainAll(running.stream().map(ContainerSummary::id).toList());
    for (ContainerSummary listed : running) {
      if ((listed.name().equals(DriverContainer.NAME)
              || listed.label(ContainerSummary.SERVICE_NAME_LABEL).matches(NODE_SERVICE))
          && tried.add(listed.id())) {
        DockerContainer driver = docker.findContainer(DriverContainer.NAME);
        long pid = docker.pidOf(listed.id());
        if (driver != null && pid != 0) {
          run(request(driver.imageId(), pid));
        }
      }
    }
  }

  private static Json request(String image, long pid) {
    String script = "echo %d >/proc/%d/oom_score_adj".formatted(ADJUSTMENT, pid);
    Json request =
        Json.object()
            .put("Image", image)
            .put("Entrypoint", List.of("/bin/busybox", "sh", "-c", script))
            .put("Labels", Map.of(HELPER, "true"));
    request
        .child("HostConfig")
        .put("NetworkMode", "none")
        .put("PidMode", "host")
        .put("UsernsMode", "host")
        .put("CapAdd", List.of("SYS_RESOURCE"))
        .put("Tmpfs", Map.of("/var/lib/trivet", ""));
    return request;
  }

  private void run(Json request) {
    String id = docker.createContainer(request);
    try {
      docker.change("/containers/" + id + "/start", null);
      long code = docker.awaitExit(id);
      if (code != 0) {
        warn("its helper exited with " + code);
      }
    } catch (TrivetException e) {
      warn(String.valueOf(e.getMessage()));
    } finally {
      docker.delete("/containers/" + id + "?force=1");
    }
  }

  private static void warn(String reason) {
    LOG.warn(
        "failed to lower an OOM score, so Linux may kill Trivet before an application: {}", reason);
  }
}

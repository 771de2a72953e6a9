package dev.trivet.installer.deployment;

import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Asks the servers how much memory they have left, which the swarm does not know. */
public final class FreeMemory {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Pattern AVAILABLE = Pattern.compile("MemAvailable: +(\\d{1,15}) kB");

  private FreeMemory() {}

  /**
   * The bytes that programs could still use on each server, by its id. One that does not tell is
   * left out.
   */
  public static Map<String, Long> of(SwarmSession session, List<SwarmNode> servers) {
    Image image = Image.of(Deployment.require(session).anyNode());
    String managerId = session.managerId();
    Map<SwarmNode, HelperTask> helpers = new LinkedHashMap<>();
    Map<String, Long> free = new HashMap<>();
    try {
      for (SwarmNode server : servers) {
        String name =
            server.id().equals(managerId) ? image.orAnyOn(session.manager()) : image.reference();
        helpers.put(
            server,
            new HelperTask(
                session,
                server.id(),
                name,
                HelperTask.BUSYBOX + " head -n 5 /proc/meminfo",
                _ -> {}));
      }
      helpers.forEach((server, helper) -> {
        try {
          Task task =
              helper.await(
                  session.progress().withTimeoutAtMost(TIMEOUT),
                  server.hostname() + " has told its free memory",
                  Task::hasEnded);
          free.put(
              server.id(),
              parse(session.logs().read(task, 5, lines -> parse(lines).isPresent())).orElseThrow());
        } catch (TrivetException e) {
          session
              .progress()
              .say(
                  "warning: the free memory of %s is unknown: %s"
                      .formatted(server.hostname(), e.getMessage()));
        }
      });
    } finally {
      helpers.values().forEach(HelperTask::close);
    }
    return free;
  }

  private static Optional<Long> parse(List<String> lines) {
    return lines.stream()
        .map(AVAILABLE::matcher)
        .filter(Matcher::find)
        .map(line -> Long.parseLong(line.group(1)) << 10)
        .findFirst();
  }
}

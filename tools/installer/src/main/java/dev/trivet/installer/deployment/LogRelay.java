package dev.trivet.installer.deployment;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Fetches one task's log with neither swarm's log broker nor ssh. A helper on the task's server
 * runs {@code docker logs} there, and serves the result to a helper on the manager, over an overlay
 * network that only these two join. Both need only busybox, so an image of any version works.
 */
final class LogRelay implements AutoCloseable {
  /** Of each wait. */
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private static final String PORT = "7000";

  /** Fits below any server's MTU, which the relay does not know. */
  private static final String MTU = "1280";

  /** Each helper ends by itself, in case this program is interrupted. */
  private static final String RECEIVER = "exec " + HelperTask.BUSYBOX + " sleep 300";

  private static final Pattern RESPONSE = Pattern.compile("(?s)(.*)\nexit (\\d+)\n");

  private final SwarmSession session;
  private final Steps steps;
  private final String network;

  private LogRelay(SwarmSession session) {
    this.session = session;
    this.steps = session.progress().withTimeoutAtMost(TIMEOUT);
    Json spec =
        Json.object()
            .put("Name", HelperTask.newName())
            .put("Driver", "overlay")
            .put("Internal", true)
            .put("Options", Map.of("com.docker.network.driver.mtu", MTU))
            .put("Labels", Map.of(HelperTask.LABEL, "true"));
    this.network = session.docker().createNetwork(spec);
  }

  /** Throws DOCKER_FAILED or CHECK_FAILED if the log does not arrive. */
  static List<String> read(SwarmSession session, SwarmNode node, Task task, int lines) {
    if (!node.isUsable()) {
      throw ErrorCode.DOCKER_FAILED.exception(
          "a server that is '" + node.state() + "' runs no helper");
    }
    try (LogRelay relay = new LogRelay(session)) {
      return relay.fetch(task, lines);
    }
  }

  private List<String> fetch(Task task, int lines) {
    String image = task.container().image();
    List<Map<String, String>> networks = List.of(Map.of("Target", network));
    Map<String, Object> root =
        Map.of("Type", "bind", "Source", "/", "Target", "/host", "ReadOnly", true);
    try (HelperTask sender =
            new HelperTask(
                session,
                task.nodeId(),
                image,
                senderScript(task, lines),
                spec ->
                    spec.put("Networks", networks)
                        .child("ContainerSpec")
                        .put("Mounts", List.of(root)));
        HelperTask receiver =
            new HelperTask(
                session,
                session.managerId(),
                new Image(image, image).orAnyOn(session.manager()),
                RECEIVER,
                spec -> spec.put("Networks", networks))) {
      String address = addressOf(requireRunning(sender));
      Matcher response = receive(requireRunning(receiver), address);
      if (!response.group(2).equals("0")) {
        throw ErrorCode.DOCKER_FAILED.exception(
            "'docker logs' failed there: " + response.group(1).strip().replace('\n', ' '));
      }
      return response.group(1).lines().toList();
    }
  }

  /**
   * The swarm keeps only a service's last few containers. If one that keeps failing has lost this
   * task's by now, the newest that has ended stands in for it.
   */
  private static String senderScript(Task task, int lines) {
    return """
    b=/bin/busybox
    host_docker() {
      $b timeout 30 $b chroot /host /usr/bin/env PATH=/usr/local/bin:/usr/bin:/bin \\
        docker -H unix:///var/run/docker.sock "$@"
    }
    container=%s
    if %b && ! host_docker container inspect "$container" >/dev/null 2>&1; then
      newest=$(host_docker ps -aq -f status=exited -f label=com.docker.swarm.service.id=%s | $b head -n 1)
      container=${newest:-$container}
    fi
    host_docker logs --tail %d "$container" >/dev/shm/log 2>&1
    printf '\\nexit %%s\\n' $? >>/dev/shm/log
    $b timeout 300 $b nc -ll -p %s -e $b cat /dev/shm/log
    """
        .formatted(
            HostScript.quote(task.containerId()),
            task.hasEnded(),
            HostScript.quote(task.serviceId()),
            lines,
            PORT);
  }

  private Task requireRunning(HelperTask helper) {
    Task task = helper.await(steps, "a helper can read a log", Task::isRunning);
    if (!task.isRunning()) {
      throw ErrorCode.DOCKER_FAILED.exception("a helper is " + task.describe());
    }
    return task;
  }

  private static String addressOf(Task task) {
    return task.addresses().stream()
        .map(address -> address.replaceFirst("/\\d+$", ""))
        .findFirst()
        .orElseThrow(() -> ErrorCode.DOCKER_FAILED.exception("a helper has no address"));
  }

  private Matcher receive(Task receiver, String address) {
    List<String> command =
        List.of(HelperTask.BUSYBOX, "timeout", "10", HelperTask.BUSYBOX, "nc", address, PORT);
    Matcher response = RESPONSE.matcher("");
    steps.await(
        "a helper has sent a log",
        () ->
            response
                    .reset(HelperTask.exec(session.manager(), receiver, command).orElse(""))
                    .matches()
                ? List.of()
                : List.of(
                    "nothing arrives on the overlay network, which needs the ports 4789/udp and 7946"));
    return response;
  }

  /** The swarm rejects this until it has seen that the helpers are gone. */
  @Override
  public void close() {
    try {
      steps.retry(
          "the helpers' network is removed",
          () -> session.manager().delete("/networks/" + network));
    } catch (TrivetException e) {
      steps.say("warning: " + e.getMessage());
    }
  }
}

package dev.trivet.installer.deployment;

import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Reads the output of tasks, without depending on swarm's log broker.
 *
 * <p>The broker can lose a server that works: after a power cut, the end of the server's old
 * connection removes the broker's entry for the new one. It also reports success when a server has
 * failed to read a log. So a log comes from the server's own daemon if the session has that, and
 * otherwise from a {@link LogRelay} whenever the broker does not deliver it.
 */
public final class TaskLogs {
  private final SwarmSession session;

  /** By a server's id, why the broker has failed for it. It is not waited for again. */
  private final Map<String, String> lostByBroker = new HashMap<>();

  TaskLogs(SwarmSession session) {
    this.session = session;
  }

  /**
   * Returns the last lines of a task's output.
   *
   * @param isComplete tells the expected output from one that was lost on the way
   * @throws TrivetException DOCKER_FAILED with the reasons and the remedy, if no way works
   */
  List<String> read(Task task, int lines, Predicate<List<String>> isComplete) {
    SwarmNode node = session.swarm().node(task.nodeId());
    Server server = Server.of(node);
    if (node.isDown()) {
      throw ErrorCode.DOCKER_FAILED.exception("cannot read a log on " + server + ", which is down");
    }
    List<Supplier<List<String>>> ways = new ArrayList<>();
    if (session.isDirect(server)) {
      ways.add(() -> fromDaemon(server, task, lines));
    }
    List<String> reasons = new ArrayList<>();
    String earlierFailure = lostByBroker.get(node.id());
    if (earlierFailure == null) {
      ways.add(() -> fromBroker(server, task, lines));
    } else {
      reasons.add(earlierFailure);
    }
    ways.add(() -> LogRelay.read(session, node, task, lines));
    for (Supplier<List<String>> way : ways) {
      try {
        List<String> log = way.get();
        if (isComplete.test(log)) {
          return log;
        }
        reasons.add("the log is incomplete");
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.DOCKER_FAILED && e.code() != ErrorCode.CHECK_FAILED) {
          throw e;
        }
        reasons.add(String.valueOf(e.getMessage()));
      }
    }
    throw ErrorCode.DOCKER_FAILED.exception(
        "cannot read a log on %1$s (%2$s); run this command with --daemon %3$s=ssh://%3$s, or restart Docker there"
            .formatted(
                server, String.join("; ", reasons.stream().distinct().toList()), server.address()));
  }

  /** Describes how a task has ended, with its last lines or the reason why they are unknown. */
  public String describeEnd(Task task, int lines) {
    if (task.containerId().isEmpty()) {
      return task.describe();
    }
    try {
      List<String> log = read(task, lines, _ -> true);
      return task.describe() + (log.isEmpty() ? "" : " after \"" + String.join(" ", log) + "\"");
    } catch (TrivetException e) {
      return task.describe() + ", and its output is unknown: " + e.getMessage();
    }
  }

  private List<String> fromDaemon(Server server, Task task, int lines) {
    String path =
        "/containers/%s/logs?stdout=1&stderr=1&tail=%d".formatted(task.containerId(), lines);
    return session.daemonOf(server).require("GET", path, null).output().lines().toList();
  }

  private List<String> fromBroker(Server server, Task task, int lines) {
    try {
      return session.swarm().log(task, lines);
    } catch (TrivetException e) {
      lostByBroker.put(server.id(), String.valueOf(e.getMessage()));
      session
          .progress()
          .say(
              "swarm does not deliver the logs of %s, so a helper reads them there"
                  .formatted(server));
      throw e;
    }
  }
}

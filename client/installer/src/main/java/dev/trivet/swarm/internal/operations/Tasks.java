package dev.trivet.swarm.internal.operations;

import dev.trivet.swarm.docker.Task;
import dev.trivet.swarm.internal.SwarmSession;
import java.util.List;
import java.util.Set;

/** Finds the swarm's tasks, and tells which of them may still have a container. */
final class Tasks {
  private Tasks() {}

  static List<Task> all(SwarmSession session) {
    return session.manager().get("/tasks").list().stream().map(Task::new).toList();
  }

  static boolean hasStopped(Task task) {
    return task.hasEnded() || Set.of("shutdown", "orphaned").contains(task.state());
  }
}

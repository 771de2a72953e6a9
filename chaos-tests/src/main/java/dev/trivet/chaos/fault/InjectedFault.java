package dev.trivet.chaos.fault;

import dev.trivet.chaos.environment.Node;
import java.io.IOException;
import java.util.List;

/**
 * A fault that is in force.
 *
 * @param victims the affected nodes, for the report
 * @param witness checks whether it had an effect; called once, before it is undone
 * @param undo ends it; the caller then restarts nodes that exited by themselves
 * @param aftermath checks again when all nodes serve, because some faults only show in how a node
 *     recovered
 */
public record InjectedFault(List<String> victims, Witness witness, Undo undo, Witness aftermath) {
  /** Copies the victims. */
  public InjectedFault {
    victims = List.copyOf(victims);
  }

  /** Collects evidence. */
  @FunctionalInterface
  public interface Witness {
    Evidence look() throws IOException, InterruptedException;
  }

  /** Ends a fault. */
  @FunctionalInterface
  public interface Undo {
    void undo() throws IOException, InterruptedException;
  }

  /** One that shows while it is in force. */
  static InjectedFault on(List<? extends Node> victims, Witness witness, Undo undo) {
    return new InjectedFault(
        victims.stream().map(Node::name).toList(), witness, undo, () -> Evidence.NONE);
  }

  /** One that shows only when its victims have come back. */
  InjectedFault thenLook(Witness later) {
    return new InjectedFault(victims, witness, undo, later);
  }
}

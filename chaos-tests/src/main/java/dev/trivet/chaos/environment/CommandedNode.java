package dev.trivet.chaos.environment;

import java.io.IOException;
import java.time.Duration;

/** A node of an {@link Existing} cluster. */
final class CommandedNode implements Node {
  private static final Duration END = Duration.ofSeconds(15);

  private final Software software;
  private final int number;
  private final String endpoint;
  private final Existing.Commands commands;
  private boolean isRunning = true;

  CommandedNode(Software software, int number, String endpoint, Existing.Commands commands) {
    this.software = software;
    this.number = number;
    this.endpoint = endpoint;
    this.commands = commands;
  }

  @Override
  public String name() {
    return "n" + number;
  }

  @Override
  public String endpoint() {
    return endpoint;
  }

  /**
   * As far as this process knows. Restarting a node that exits by itself is left to its operator.
   */
  @Override
  public boolean isRunning() {
    return isRunning;
  }

  @Override
  public String notReady() {
    return software.notReady(endpoint);
  }

  @Override
  public void start() throws IOException {
    run(commands.start());
    isRunning = true;
  }

  /**
   * Trusts the command only once the node has stopped responding.
   *
   * @throws IllegalStateException if it still responds
   */
  @Override
  public void kill() throws IOException, InterruptedException {
    run(commands.kill());
    if (!Waiting.comes(END, () -> !responses())) {
      throw new IllegalStateException(name() + " still answers after its --kill-command");
    }
    isRunning = false;
  }

  @Override
  public void pause() throws IOException {
    run(commands.pause());
  }

  @Override
  public void resume() throws IOException {
    run(commands.resume());
  }

  /** Detects a pause by the lack of a response. */
  @Override
  public Standstill standstill() {
    boolean responses = responses();
    return new Standstill(!responses, responses ? "it answers" : "it does not answer");
  }

  private boolean responses() {
    return NodeStatus.at(endpoint).isPresent();
  }

  private void run(String command) throws IOException {
    var _ = Programs.run("sh", "-c", command + " " + number);
  }

  @Override
  public LocalNode local() {
    throw new IllegalStateException(name() + " is no process of this machine");
  }
}

package dev.trivet.node;

import dev.trivet.duties.DutyRunner;
import dev.trivet.node.bootstrap.Identity;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerTrust;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * What all layers of one node are built with. It owns their parts, and closes them in reverse
 * order.
 */
public final class NodeContext implements AutoCloseable {
  private final Path directory;
  private final Identity identity;
  private final PeerTrust trust;
  private final DutyRunner runner;
  private final Consumer<Throwable> onFatal;
  private final Closer closer = new Closer();

  /**
   * @param onFatal gets an error after which the node must end
   */
  public NodeContext(
      Path directory,
      Identity identity,
      PeerTrust trust,
      DutyRunner runner,
      Consumer<Throwable> onFatal) {
    this.directory = directory;
    this.identity = identity;
    this.trust = trust;
    this.runner = runner;
    this.onFatal = onFatal;
  }

  Path directory() {
    return directory;
  }

  Identity identity() {
    return identity;
  }

  Member self() {
    return identity.self();
  }

  PeerTrust trust() {
    return trust;
  }

  DutyRunner runner() {
    return runner;
  }

  Consumer<Throwable> onFatal() {
    return onFatal;
  }

  /** Returns the part, which is closed before those that were added earlier. */
  public <T extends AutoCloseable> T own(T part) {
    return closer.add(part);
  }

  @Override
  public void close() {
    closer.close();
  }
}

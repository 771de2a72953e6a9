package dev.trivet.node.recovery;

import dev.trivet.errors.ErrorCode;
import dev.trivet.node.bootstrap.DataDirectory;
import dev.trivet.node.bootstrap.Identity;
import dev.trivet.node.bootstrap.IdentityFile;
import dev.trivet.node.bootstrap.InitialMember.Addresses;
import dev.trivet.node.generation.GenerationFile;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * Turns a stopped member's data directory into that of a new node that already has extents. With a
 * layout, the member that a cluster is recovered from has only some extents, and the other
 * survivors bring the rest in this way.
 *
 * <p>Extents are immutable and their ids are unique, so they are valid in the recovered cluster.
 * The other parts are moved aside and not deleted, in case this is the wrong directory. The
 * identity is replaced last: after an interruption the node does not start, and another run
 * completes the work.
 */
public final class Rejoin implements AutoCloseable {
  /** The store comes first, because a node does not start without it. */
  private static final List<String> PARTS =
      List.of(StagedParts.STORE, "raft", "journal", "segments", "scrub", GenerationFile.NAME);

  private final DataDirectory lock;
  private final Identity former;

  private Rejoin(DataDirectory lock, Identity former) {
    this.lock = lock;
    this.former = former;
  }

  /**
   * Locks a data directory.
   *
   * @throws dev.trivet.errors.TrivetException DATA_FOREIGN if it is in use, another user's, or no
   *     node's
   */
  public static Rejoin prepare(Path directory) throws IOException {
    IdentityFile file = new IdentityFile(directory);
    if (!file.exists()) {
      throw ErrorCode.DATA_FOREIGN.exception(
          directory + " is not the data directory of a cluster member");
    }
    DataDirectory lock = DataDirectory.open(directory);
    try {
      Path probe = Files.createTempFile(directory, "owner", null);
      try {
        Recovery.requireSameOwner(directory, probe);
      } finally {
        Files.delete(probe);
      }
      return new Rejoin(lock, file.read());
    } catch (IOException | RuntimeException e) {
      try (lock) {
        throw e;
      }
    }
  }

  /** The node's name, cluster and addresses so far. */
  public Identity former() {
    return former;
  }

  /** Where the former member's other parts go. */
  public Path aside() {
    return lock.path().resolve("former-" + former.self().incarnation());
  }

  /** Gives the directory a new identity with the same name, which belongs to no cluster. */
  public void commit(Addresses addresses) throws IOException {
    Path directory = lock.path();
    StagedParts.settle(directory, former.clusterId());
    Files.createDirectories(aside());
    new IdentityFile(aside()).write(former);
    for (String part : PARTS) {
      if (Files.exists(directory.resolve(part))) {
        Files.move(directory.resolve(part), aside().resolve(part), StandardCopyOption.ATOMIC_MOVE);
        Directories.sync(aside());
        Directories.sync(directory);
      }
    }
    new IdentityFile(directory)
        .write(new Identity(Recovery.successor(former.self(), addresses), "", List.of(), false));
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}

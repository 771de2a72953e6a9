package dev.trivet.replicate.log;

import dev.trivet.replicate.ratis.DirectorySync;
import dev.trivet.replicate.ratis.HardStateFile;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;

/**
 * The term and the vote that are on disk, in {@link HardStateFile}. Ratis writes each change under
 * the server's lock, so that nothing can be sent before it is durable. Thread-safe.
 */
public final class DurableVotes {
  private final HardStateFile file;
  private volatile RaftStorageMetadata durable;

  private DurableVotes(HardStateFile file, RaftStorageMetadata durable) {
    this.file = file;
    this.durable = durable;
  }

  /** Also syncs the directories, which may be new. */
  public static DurableVotes open(
      RaftStorage storage, DirectorySync directories, HardStateFile.Sync disk) throws IOException {
    Path group = storage.getStorageDir().getRoot().toPath().toAbsolutePath();
    Path current = storage.getStorageDir().getCurrentDir().toPath();
    RaftStorageMetadata now = storage.getMetadataFile().getMetadata();
    HardStateFile file = HardStateFile.open(current, now, disk);
    directories.sync(group.resolve("../..").normalize());
    directories.sync(group.resolve("..").normalize());
    directories.sync(group);
    directories.sync(current);
    return new DurableVotes(file, now);
  }

  public RaftStorageMetadata durable() {
    return durable;
  }

  /**
   * Returns when the term and the vote are on disk.
   *
   * @throws IllegalStateException if they would go back; nothing is written then
   */
  public synchronized void write(RaftStorageMetadata next) throws IOException {
    RaftRules.checkSuccessor(durable, next);
    if (!next.equals(durable)) {
      file.write(next);
      durable = next;
    }
  }
}

package dev.trivet.replicate.ratis;

import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * Keeps Ratis's configuration file correct. A node reads the members from it at startup if its log
 * does not reach back far enough.
 *
 * <p>Ratis writes the file from two threads, when a configuration is applied and when a snapshot
 * starts to arrive, and both use the same temporary file. The last writer may have the older
 * configuration, or the file may hold parts of both. After a restart, the configurations after the
 * last snapshot are applied again, oldest first.
 *
 * <p>Invariant: once both threads have written and reported, the file has the newest configuration
 * that this or an earlier process reported.
 */
public final class MembersFile {
  static final String NAME = "raft-meta.conf";

  private final Path file;
  private final DirectorySync directories;
  private final RaftStorage storage;
  private LogEntryProto newest;
  private long newestTerm;

  public MembersFile(RaftStorage storage, DirectorySync directories) throws IOException {
    this.storage = storage;
    this.file = storage.getStorageDir().getCurrentDir().toPath().resolve(NAME);
    this.directories = directories;
    this.newest = read();
    this.newestTerm = newest.getTerm();
  }

  /**
   * Must be called for each change, after Ratis has written it.
   *
   * @param term the term of the entry that made the change; 0 if it came with a snapshot. It then
   *     has the term of the sending leader, because each leader starts its term with such an entry
   * @param index the index of that entry
   * @return the newest configuration
   */
  public synchronized RaftConfigurationProto settle(
      long term, long index, RaftConfigurationProto members) throws IOException {
    LogEntryProto told =
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(index)
            .setConfigurationEntry(members)
            .build();
    long leaderTerm = term == 0 ? storage.getMetadataFile().getMetadata().getTerm() : term;
    if (leaderTerm > newestTerm || (leaderTerm == newestTerm && index >= newest.getIndex())) {
      newest = told;
      newestTerm = leaderTerm;
    }
    if (!read().equals(newest)) {
      Path draft = file.resolveSibling(NAME + ".new");
      Directories.replaceFile(file, draft, ByteBuffer.wrap(newest.toByteArray()));
      directories.sync(file.resolveSibling("."));
    }
    return newest.getConfigurationEntry();
  }

  private LogEntryProto read() throws IOException {
    return read(storage.getStorageDir().getCurrentDir().toPath());
  }

  /** The entry in a log's directory; the default one if the file is absent or incomplete. */
  public static LogEntryProto read(Path current) throws IOException {
    Path file = current.resolve(NAME);
    if (!Files.exists(file)) {
      return LogEntryProto.getDefaultInstance();
    }
    try {
      return LogEntryProto.parseFrom(Files.readAllBytes(file));
    } catch (InvalidProtocolBufferException _) {
      return LogEntryProto.getDefaultInstance();
    }
  }
}

package dev.trivet.replicate.ratis;

import dev.trivet.errors.ErrorCode;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * The file of the newest configuration that was applied or that came with a snapshot. Ratis reads
 * the members from it at startup if its log does not reach back far enough.
 *
 * <p>A received snapshot has its configuration in its own directory until this file has it, so that
 * one rename puts both in place. Thread-safe.
 */
public final class MembersFile {
  static final String NAME = "raft-meta.conf";

  /** The configuration's file in the directory of the snapshots. */
  private static final String ATTACHED = "members";

  private final Path file;
  private final DirectorySync directories;
  private LogEntryProto newest;
  private long newestTerm;

  public MembersFile(RaftStorage storage, DirectorySync directories) throws IOException {
    Path current = storage.getStorageDir().getCurrentDir().toPath();
    this.file = current.resolve(NAME);
    this.directories = directories;
    this.newest = read(current);
    this.newestTerm = newest.getTerm();
  }

  /**
   * Durably stores a configuration, unless the file has a newer one: after a restart, those after
   * the last snapshot are applied again.
   *
   * @param entry its term is 0 if it came with a snapshot
   * @param currentTerm the term that such an entry then has, because each leader starts its term
   *     with a configuration
   * @return the newest configuration
   */
  public synchronized RaftConfigurationProto store(LogEntryProto entry, long currentTerm)
      throws IOException {
    long term = entry.getTerm() == 0 ? currentTerm : entry.getTerm();
    if (term > newestTerm || (term == newestTerm && entry.getIndex() >= newest.getIndex())) {
      if (!entry.equals(newest)) {
        Directories.replaceFile(
            file, file.resolveSibling(NAME + ".new"), ByteBuffer.wrap(entry.toByteArray()));
      }
      directories.sync(file.resolveSibling("."));
      newest = entry;
      newestTerm = term;
    }
    return newest.getConfigurationEntry();
  }

  /** Adds the configuration to a snapshot that has arrived. The caller syncs that directory. */
  public static void attach(Path arrival, LogEntryProto entry) throws IOException {
    Files.write(arrival.resolve(ATTACHED), entry.toByteArray());
  }

  /** Removes it from the installed snapshot, once it is stored. */
  public static void detach(Path snapshots) throws IOException {
    Files.delete(snapshots.resolve(ATTACHED));
  }

  /** Completes an installation that a crash has interrupted. Call it before Ratis starts. */
  public static void finishInstallation(Path current) throws IOException {
    Path snapshots = current.resolveSibling(RaftStorageDirectory.STATE_MACHINE_DIR_NAME);
    if (Files.exists(snapshots.resolve(ATTACHED))) {
      // A killed process may not have synced the snapshot's place.
      Directories.sync(current.resolveSibling("."));
      Files.move(
          snapshots.resolve(ATTACHED), current.resolve(NAME), StandardCopyOption.ATOMIC_MOVE);
      Directories.sync(current);
      Directories.sync(snapshots);
    }
  }

  /**
   * Restores a damaged file from the log. Call it before the log is opened.
   *
   * @param snapshotIndex the entries after it will be applied again
   * @throws dev.trivet.errors.TrivetException DATA_CORRUPT if the log lacks the members too. The
   *     node would fall back to the initial ones
   */
  public synchronized void repair(long snapshotIndex) throws IOException {
    if (newest.hasConfigurationEntry() || !Files.exists(file)) {
      return;
    }
    List<LogEntryProto> inLog = new ArrayList<>();
    for (Segment segment : Segment.in(file.resolveSibling("."))) {
      int _ =
          segment.read(entry -> {
            if (entry.hasConfigurationEntry()) {
              inLog.add(entry);
            }
          });
    }
    if (inLog.isEmpty()) {
      throw ErrorCode.DATA_CORRUPT.exception(file + " is damaged" + TornTail.REMEDY);
    }
    for (LogEntryProto entry : inLog) {
      if (entry.getIndex() <= snapshotIndex) {
        var _ = store(entry, entry.getTerm());
      }
    }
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

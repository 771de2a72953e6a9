package dev.trivet.ratis;

import java.io.IOException;
import java.nio.channels.FileChannel;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.StateMachine;

/**
 * The node's part in writing Ratis's files. The state machine returns it from {@link
 * StateMachine#data}. All methods but {@link #openSegment} run under the server's lock.
 */
public interface StorageHooks extends StateMachine.DataApi {
  static StorageHooks of(StateMachine stateMachine) {
    return (StorageHooks) stateMachine.data();
  }

  /** Returns when the term and the vote are durable. */
  void persistVote(RaftStorageMetadata vote) throws IOException;

  /** Returns the channel through which Ratis is to write a segment of the log. */
  FileChannel openSegment(FileChannel file) throws IOException;

  /** The entries from an index on are about to be removed. No write is pending. */
  void beforeTruncation(long firstIndex) throws IOException;

  /**
   * A received snapshot is complete, and is about to be moved into place.
   *
   * @param requestId Ratis's id of the transfer
   * @param members the configuration that came with it
   */
  void beforeInstallation(String requestId, LogEntryProto members) throws IOException;

  /** That snapshot is in place, and the log that it replaces is about to be removed. */
  void afterInstallation(LogEntryProto members) throws IOException;
}

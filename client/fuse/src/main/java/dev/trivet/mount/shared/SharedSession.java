package dev.trivet.mount.shared;

import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Operation;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The session of a shared mount. Requests block during an outage, and fail with {@link
 * dev.trivet.errors.TrivetException}. Thread-safe.
 */
public interface SharedSession {
  long id();

  /** Whether the user may only read. */
  boolean isReadOnly();

  /** Whether the session has ended, or the mount is closing and waits no longer. */
  boolean isOver();

  /** The cluster's feature level, or a lower one. */
  default int featureLevel() {
    return 0;
  }

  /** Ends the session here, because the mount cannot keep its guarantees. */
  void fence(RuntimeException cause);

  /** Makes an idempotent request. */
  <Q, A> A call(MethodDescriptor<Q, A> method, Q request);

  /** Applies operations atomically and exactly once. Called by one thread at a time. */
  MutateResponse mutate(List<Operation> operations, long uploadBeganMillis);

  /** Stores bytes as one extent. */
  WriteExtentResponse upload(List<ByteBuffer> content);

  /** Reads stored content, advances the buffer's position and returns the number of bytes. */
  int read(long inode, long offset, ByteBuffer target);

  /** The next hole or data at or after an offset; the file's size if there is none. */
  long seek(long inode, long offset, boolean wantsHole);

  /** Later reads must reflect a change of these inodes, which a log index includes. */
  void changed(List<Long> inodes, long logIndex);

  /** The volume's record and the cluster's free space. */
  VolumeResponse volume();

  /** Counts the memory of buffered writes; negative when it is freed. */
  void addBufferedBytes(long bytes);

  /** Whether the process has memory for more buffered writes. */
  boolean hasBufferRoom();

  /**
   * Never called.
   *
   * @deprecated A mount has one file system, whether or not it is alone.
   */
  @Deprecated
  ExclusiveFileSystem openExclusive(Handover handover);
}

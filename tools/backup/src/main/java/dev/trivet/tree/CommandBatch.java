package dev.trivet.tree;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.parallel.Background;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.ReserveInodes;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Write;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects operations into commands, each of which is applied atomically. The file data of one
 * command shares one extent. While a command is filled, the previous few are uploaded, and
 * committed in order. None is applied after a failure.
 */
final class CommandBatch implements AutoCloseable {
  private static final int MAX_OPERATIONS = 256;
  private static final int MAX_OPERATION_BYTES = 512 << 10;
  private static final int MAX_INLINE_BYTES = 64 << 10;
  private static final int EXTENT_BYTES = 8 << 20;
  private static final int RESERVED_INODES = 16_384;
  private static final int MAX_UPLOAD_ATTEMPTS = 5;

  /** Each holds its extent about twice, so a small heap gets fewer. */
  private static final int IN_FLIGHT =
      Math.clamp(Runtime.getRuntime().maxMemory() / (6L * EXTENT_BYTES), 2, 4);

  /** The most that a group needs, with the times of its directories. */
  private static final int GROUP_OPERATIONS = 8;

  private final FileSession session;
  private final List<Operation.Builder> operations = new ArrayList<>();
  private final byte[] data = new byte[EXTENT_BYTES];

  /** Modification times that the command restores at its end, by directory. */
  private final Map<Long, Long> directoryTimes = new LinkedHashMap<>();

  /** The commands that were sent and not awaited, oldest first. */
  private final Deque<Background<MutateResponse>> sent = new ArrayDeque<>();

  /** An inode whose change time every command sets; 0 for none. */
  private long witness;

  private int dataBytes;
  private int operationBytes;

  /** Up to this many operations, the command is not sent for their size. */
  private int groupEnd;

  private long nextInode;
  private long inodesEnd;

  CommandBatch(FileSession session) {
    this.session = session;
  }

  /** A number for a new inode. Its creation must be added before the next call. */
  long newInode() {
    reserveInodes();
    return nextInode++;
  }

  private void reserveInodes() {
    if (nextInode == inodesEnd) {
      // A reservation replaces the previous one.
      flush();
      Operation reserve =
          Operation.newBuilder()
              .setReserveInodes(ReserveInodes.newBuilder().setCount(RESERVED_INODES))
              .build();
      nextInode = session.mutate(List.of(reserve), 0).getResults(0).getFirstInode();
      inodesEnd = nextInode + RESERVED_INODES;
    }
  }

  /** Keeps the next few operations, with one new inode and this much data, in one command. */
  void beginGroup(int count, int bytes) {
    reserveInodes();
    groupEnd = 0;
    makeRoom(GROUP_OPERATIONS, bytes);
    groupEnd = operations.size() + count;
  }

  void add(Operation.Builder operation) {
    makeRoom(2, 0);
    operations.add(operation);
    operationBytes += operation.build().getSerializedSize();
  }

  /** After the operation that was added last, a directory is to have this modification time. */
  void keepTime(long directory, long modifyTimeNanos) {
    directoryTimes.put(directory, modifyTimeNanos);
  }

  /** From now on, each command also sets the change time of an inode. 0 ends that. */
  void touchWithEach(long inode) {
    flush();
    witness = inode;
  }

  /** Adds bytes of a file. */
  void write(long inode, long offset, ByteString bytes) {
    for (int at = 0; at < bytes.size(); ) {
      makeRoom(2, 1);
      int length = Math.min(bytes.size() - at, data.length - dataBytes);
      bytes.substring(at, at + length).copyTo(data, dataBytes);
      Operation.Builder operation = Operation.newBuilder();
      Write.Builder write = operation.getWriteBuilder().setInode(inode);
      write.setMinimumSizeBytes(offset + at + length);
      write.addSlicesBuilder().setOffset(offset + at).setLength(length);
      operations.add(operation);
      dataBytes += length;
      at += length;
    }
  }

  private void makeRoom(int count, int bytes) {
    if (operations.size() + directoryTimes.size() + count >= MAX_OPERATIONS
        || (operationBytes > MAX_OPERATION_BYTES && operations.size() >= groupEnd)
        || dataBytes + bytes > data.length) {
      send();
    }
  }

  /** Commits everything that was added. */
  void flush() {
    send();
    awaitAllBut(0);
  }

  private void awaitAllBut(int count) {
    while (sent.size() > count) {
      // A failure stays in the queue, and so fails every later command too.
      var _ = sent.getFirst().await();
      sent.removeFirst();
    }
  }

  private void send() {
    if (operations.isEmpty()) {
      return;
    }
    awaitAllBut(IN_FLIGHT - 1);
    directoryTimes.forEach((directory, nanos) ->
        operations.add(
            Operation.newBuilder()
                .setSetAttributes(
                    SetAttributes.newBuilder().setInode(directory).setModifyTimeNanos(nanos))));
    if (witness != 0) {
      operations.add(
          Operation.newBuilder()
              .setSetAttributes(
                  SetAttributes.newBuilder().setInode(witness).setModifyTimeNow(true)));
    }
    List<Operation.Builder> command = List.copyOf(operations);
    ByteString bytes = ByteString.copyFrom(data, 0, dataBytes);
    Background<MutateResponse> previous = sent.peekLast();
    sent.add(Background.start(() -> commit(command, bytes, previous)));
    operations.clear();
    directoryTimes.clear();
    dataBytes = 0;
    operationBytes = 0;
    groupEnd = 0;
  }

  private MutateResponse commit(
      List<Operation.Builder> command,
      ByteString bytes,
      @Nullable Background<MutateResponse> previous) {
    for (int attempt = 1; ; attempt++) {
      WriteExtentResponse upload = bytes.size() > MAX_INLINE_BYTES ? session.upload(bytes) : null;
      if (previous != null) {
        var _ = previous.await();
      }
      try {
        return session.mutate(
            withData(command, bytes, upload), upload == null ? 0 : upload.getUploadBeganMillis());
      } catch (TrivetException e) {
        // A layout change may fence an upload before its commit. Nothing was applied then.
        if (e.code() != ErrorCode.UPLOAD_EXPIRED || attempt == MAX_UPLOAD_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private static List<Operation> withData(
      List<Operation.Builder> command, ByteString bytes, @Nullable WriteExtentResponse upload) {
    int at = 0;
    for (Operation.Builder operation : command) {
      if (operation.hasWrite()) {
        Slice.Builder slice = operation.getWriteBuilder().getSlicesBuilder(0);
        int end = at + (int) slice.getLength();
        if (upload == null) {
          slice.setInline(bytes.substring(at, end));
        } else {
          slice
              .getExtentBuilder()
              .setExtentId(upload.getExtent().getId())
              .setOffset(at)
              .setSizeBytes(bytes.size());
        }
        at = end;
      }
    }
    return command.stream().map(Operation.Builder::build).toList();
  }

  /** Drops what was not sent, and waits until the rest has an outcome. */
  @Override
  public void close() {
    for (Background<MutateResponse> command : sent) {
      var _ = command.result().exceptionally(_ -> MutateResponse.getDefaultInstance()).join();
    }
  }
}

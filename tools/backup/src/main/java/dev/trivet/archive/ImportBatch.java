package dev.trivet.archive;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.ReserveInodes;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Write;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects operations into commands. The file data of one command shares one extent. */
public final class ImportBatch {
  private static final int MAX_OPERATIONS = 256;
  private static final int MAX_OPERATION_BYTES = 512 << 10;
  private static final int MAX_INLINE_BYTES = 64 << 10;
  private static final int EXTENT_BYTES = 8 << 20;
  private static final int RESERVED_INODES = 16_384;
  private static final int MAX_UPLOAD_ATTEMPTS = 5;

  /** Supplies a file's bytes in order. */
  private interface Source {
    void read(long offset, byte[] into, int at, int length);
  }

  private final FileSession session;
  private final List<Operation.Builder> operations = new ArrayList<>();
  private final byte[] data = new byte[EXTENT_BYTES];

  /** Modification times that the command restores at its end, by directory. */
  private final Map<Long, Long> directoryTimes = new LinkedHashMap<>();

  private int dataBytes;
  private int operationBytes;
  private long nextInode;
  private long inodesEnd;

  public ImportBatch(FileSession session) {
    this.session = session;
  }

  /** A number for a new inode. Its creation must be added before the next call. */
  public long newInode() {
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
    return nextInode++;
  }

  public void add(Operation.Builder operation) {
    makeRoom();
    operations.add(operation);
    operationBytes += operation.build().getSerializedSize();
  }

  /** Adds an operation, after which a directory is to have this modification time. */
  void add(Operation.Builder operation, long directory, long modifyTimeNanos) {
    add(operation);
    directoryTimes.put(directory, modifyTimeNanos);
  }

  /** Adds bytes of a file. */
  public void write(long inode, long offset, ByteString bytes) {
    ByteBuffer left = bytes.asReadOnlyByteBuffer();
    write(
        inode,
        new ArchiveEntry.Range(offset, bytes.size()),
        (_, into, at, length) -> left.get(into, at, length));
  }

  /** Adds a range of the archive's current file. */
  void write(long inode, ArchiveEntry.Range range, TarReader source) {
    write(inode, range, source::read);
  }

  private void write(long inode, ArchiveEntry.Range range, Source source) {
    long offset = range.offset();
    while (offset < range.end()) {
      makeRoom();
      int length = (int) Math.min(range.end() - offset, data.length - dataBytes);
      source.read(offset, data, dataBytes, length);
      Operation.Builder operation = Operation.newBuilder();
      Write.Builder write = operation.getWriteBuilder().setInode(inode);
      write
          .setMinimumSizeBytes(offset + length)
          .addSlicesBuilder()
          .setOffset(offset)
          .setLength(length);
      operations.add(operation);
      dataBytes += length;
      offset += length;
    }
  }

  /** Leaves room for one operation and one directory's time. */
  private void makeRoom() {
    if (operations.size() + directoryTimes.size() + 2 > MAX_OPERATIONS
        || operationBytes > MAX_OPERATION_BYTES
        || dataBytes == data.length) {
      flush();
    }
  }

  /** Commits everything that was added. */
  public void flush() {
    if (operations.isEmpty()) {
      return;
    }
    ByteString bytes = ByteString.copyFrom(data, 0, dataBytes);
    for (int attempt = 1; ; attempt++) {
      try {
        commit(bytes);
        break;
      } catch (TrivetException e) {
        // A layout change may fence an upload before its commit. Nothing was applied then.
        if (e.code() != ErrorCode.UPLOAD_EXPIRED || attempt == MAX_UPLOAD_ATTEMPTS) {
          throw e;
        }
      }
    }
    operations.clear();
    directoryTimes.clear();
    dataBytes = 0;
    operationBytes = 0;
  }

  private void commit(ByteString bytes) {
    WriteExtentResponse upload = dataBytes > MAX_INLINE_BYTES ? session.upload(bytes) : null;
    List<Operation> command = new ArrayList<>();
    int at = 0;
    for (Operation.Builder operation : operations) {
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
              .setSizeBytes(dataBytes);
        }
        at = end;
      }
      command.add(operation.build());
    }
    directoryTimes.forEach(
        (directory, nanos) ->
            command.add(
                Operation.newBuilder()
                    .setSetAttributes(
                        SetAttributes.newBuilder().setInode(directory).setModifyTimeNanos(nanos))
                    .build()));
    var _ = session.mutate(command, upload == null ? 0 : upload.getUploadBeganMillis());
  }
}

package dev.trivet.client;

import dev.trivet.client.internal.retry.Attempts;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.client.internal.rpc.ByteCall;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.RestoreRequest;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import dev.trivet.proto.etcd.SnapshotRequest;
import dev.trivet.proto.etcd.SnapshotResponse;
import io.grpc.Channel;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * Saves keys, leases and users to a file, and restores them into an empty cluster. Snapshots do not
 * hold blobs or volumes.
 */
public final class Snapshots {
  private static final Duration STALL_LIMIT = Duration.ofSeconds(60);

  /**
   * The timeout for a part, including finding a leader. The restore can be restarted afterwards.
   */
  private static final Duration PART_LIMIT = Duration.ofSeconds(30);

  private static final FileAttribute<Set<PosixFilePermission>> OWNER_ALONE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  private final ClientContext clientContext;
  private final Channel channel;

  Snapshots(ClientContext clientContext) {
    this.clientContext = clientContext;
    this.channel = clientContext.channel();
  }

  /**
   * Saves a snapshot. The file appears only once it is durable and verified. It holds password
   * hashes, so only its owner may read it.
   *
   * @param progress receives the number of bytes written so far
   * @throws dev.trivet.errors.TrivetException as for any read; DATA_CORRUPT if the received data is
   *     damaged
   * @throws IOException if the file cannot be written
   */
  public SnapshotFile.About save(Path file, LongConsumer progress) throws IOException {
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      throw ErrorCode.INVALID_ARGUMENT.exception("'" + file + "' exists and is not a regular file");
    }
    Path draft = file.resolveSibling(file.getFileName() + ".part");
    try {
      receive(draft, progress);
      SnapshotFile.About about = SnapshotFile.verify(draft);
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      return about;
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  private void receive(Path draft, LongConsumer progress) throws IOException {
    Files.deleteIfExists(draft);
    try (FileChannel out =
            FileChannel.open(
                draft,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                OWNER_ALONE);
        ByteCall<SnapshotRequest, SnapshotResponse> call =
            new ByteCall<>(channel, MaintenanceGrpc.getSnapshotMethod(), STALL_LIMIT)) {
      call.start();
      call.send(SnapshotRequest.getDefaultInstance());
      call.halfClose();
      SnapshotResponse next = call.receive(false);
      while (next != null) {
        for (var bytes : next.getBlob().asReadOnlyByteBufferList()) {
          while (bytes.hasRemaining()) {
            out.write(bytes);
          }
        }
        progress.accept(out.position());
        next = call.receive(false);
      }
      out.force(true);
    }
  }

  /**
   * Verifies a snapshot file and restores it. The cluster must have no keys, and no users if the
   * file has any. Authentication is enabled afterwards if it was when the file was saved. An
   * interrupted restore continues when called again with the same file.
   *
   * @param progress receives the number of rows that the cluster has acknowledged
   * @throws dev.trivet.errors.TrivetException RESTORE_REFUSED if the cluster is not empty;
   *     DATA_FOREIGN, DATA_CORRUPT
   * @throws IOException if the file cannot be read
   */
  public SnapshotFile.About restore(Path file, LongConsumer progress) throws IOException {
    return restore(file, 0, progress);
  }

  /** The same, but skips {@code revisionBump} more revisions. */
  public SnapshotFile.About restore(Path file, long revisionBump, LongConsumer progress)
      throws IOException {
    SnapshotFile.About verified = SnapshotFile.verify(file);
    Attempts calls = new Attempts(clientContext, PART_LIMIT);
    long[] rows = new long[1];
    SnapshotFile.About restored =
        SnapshotFile.read(
            file,
            part -> {
              RestoreRequest.Builder request = RestoreRequest.newBuilder().setPart(part);
              if (part.hasEnd()) {
                request.getPartBuilder().getEndBuilder().setRevisionBump(revisionBump);
              }
              // Parts are idempotent, so they may be retried.
              var _ =
                  Blocking.on(
                      calls.startRepeatableWrite(AdminGrpc.getRestoreMethod(), request.build()));
              rows[0] += part.getRows().getRowsCount();
              progress.accept(rows[0]);
            });
    if (!restored.equals(verified)) {
      throw ErrorCode.DATA_CORRUPT.exception(file + " was changed while it was restored");
    }
    return restored;
  }
}

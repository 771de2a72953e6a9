package dev.trivet.backup.transfer;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.backup.repository.StoredFile;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.retry.RetryPolicy;
import dev.trivet.client.internal.rpc.ByteCall;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeysGrpc;
import dev.trivet.proto.accesskeys.ListAccessKeysRequest;
import dev.trivet.proto.backup.BackupPart;
import dev.trivet.proto.backup.BackupRecord;
import dev.trivet.proto.backup.BackupsGrpc;
import dev.trivet.proto.backup.ExtentRanges;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.JobExtents;
import dev.trivet.proto.backup.ListHistoryRequest;
import dev.trivet.proto.backup.ReadExtentRequest;
import dev.trivet.proto.backup.ReadExtentsRequest;
import dev.trivet.proto.backup.ReadRowsRequest;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.RestoredBytes;
import dev.trivet.proto.backup.RunUpdate;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The calls of the Backups service. Each is retried, at any node, so that a transfer outlasts the
 * loss of a node or the leader. Thread-safe.
 */
public final class BackupCalls {
  private static final Duration RETRY_LIMIT = Duration.ofSeconds(60);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);
  private static final Duration STALL_LIMIT = Duration.ofSeconds(60);
  private static final int MESSAGE_BYTES = 256 << 10;

  private final Channel channel;

  public BackupCalls(TrivetClient client) {
    this.channel = client.channel();
  }

  /** The limit counts from the first failure, because an attempt may take much longer. */
  public static <T> T retrying(Supplier<T> attempt) {
    RetryPolicy policy = null;
    while (true) {
      try {
        return attempt.get();
      } catch (TrivetException | StatusRuntimeException e) {
        policy = policy == null ? new RetryPolicy(RETRY_LIMIT, false) : policy;
        policy.pauseOrThrow(
            e instanceof TrivetException known
                ? known
                : StatusMapper.of((StatusRuntimeException) e, true));
      }
    }
  }

  public void updateRun(RunUpdate update) {
    var _ = retrying(() -> stub().updateRun(update));
  }

  public List<BackupRecord> history() {
    return retrying(() -> stub().listHistory(ListHistoryRequest.getDefaultInstance()))
        .getBackupsList();
  }

  public RestoreJob restore(RestoreStep.Builder step) {
    RestoreStep request = step.build();
    return retrying(() -> stub().restore(request));
  }

  public List<ByteString> findMissing(long job, List<ByteString> ids) {
    JobExtents request = JobExtents.newBuilder().setJob(job).addAllSourceIds(ids).build();
    return retrying(() -> stub().findMissing(request)).getSourceIdsList();
  }

  public int countUnusableAccessKeys() {
    return (int)
        accessKeys().stream()
            .filter(key -> key.getStatus() == AccessKey.Status.WRONG_SECRET)
            .count();
  }

  public List<AccessKey> accessKeys() {
    return retrying(() ->
            AccessKeysGrpc.newBlockingStub(channel)
                .withDeadlineAfter(CALL_LIMIT)
                .list(ListAccessKeysRequest.getDefaultInstance()))
        .getKeysList();
  }

  /**
   * One attempt: another would read another instant, so the caller must start over.
   *
   * @param earlier null to get no ranges
   */
  public void readRows(
      boolean isEncrypted,
      List<ExtentRanges> lost,
      @Nullable EarlierRanges earlier,
      Consumer<BackupPart> receiver) {
    ReadRowsRequest.Builder request =
        ReadRowsRequest.newBuilder()
            .setWithPortableKeys(isEncrypted)
            .setWithExcerpts(true)
            .addAllLost(lost);
    if (earlier != null) {
      earlier.offerIn(request);
    }
    stream(BackupsGrpc.getReadRowsMethod(), request.build(), receiver);
  }

  public byte[] readExtent(ByteString id, long offset, int length) {
    ReadExtentRequest request =
        ReadExtentRequest.newBuilder().setId(id).setOffset(offset).setLength(length).build();
    return retrying(() -> {
      ByteBuffer bytes = ByteBuffer.allocate(length);
      stream(BackupsGrpc.getReadExtentMethod(), request, part -> part.getData().copyTo(bytes));
      if (bytes.hasRemaining()) {
        throw ErrorCode.INTERNAL.exception("a node sent too few bytes of an extent");
      }
      return bytes.array();
    });
  }

  /** One attempt to read a range, which reports only the length of each part that arrives. */
  public void probeExtent(ByteString id, long offset, long length, LongConsumer received) {
    stream(
        BackupsGrpc.getReadExtentMethod(),
        ReadExtentRequest.newBuilder().setId(id).setOffset(offset).setLength(length).build(),
        part -> received.accept(part.getData().size()));
  }

  /**
   * One attempt to read small ranges together. It returns the bytes of the first ones, and none if
   * the node fails. The caller reads the rest with {@link #readExtent}.
   */
  public List<ByteString> readExtents(List<ReadExtentRequest> ranges) {
    try {
      return stub()
          .readExtents(ReadExtentsRequest.newBuilder().addAllRanges(ranges).build())
          .getDataList();
    } catch (StatusRuntimeException _) {
      return List.of();
    }
  }

  /** One attempt, which reads the pieces as it sends them. */
  public RestoreJob writeExtent(long job, ExtentSize extent, IntFunction<byte[]> pieces) {
    try (ByteCall<RestoredBytes, RestoreJob> call =
        new ByteCall<>(channel, BackupsGrpc.getWriteExtentMethod(), STALL_LIMIT)) {
      call.start();
      RestoredBytes.Builder message = RestoredBytes.newBuilder().setJob(job).setSource(extent);
      boolean isOpen = true;
      long count = Math.ceilDiv(extent.getSizeBytes(), StoredFile.PIECE_BYTES);
      for (int number = 0; isOpen && number < count; number++) {
        byte[] piece = pieces.apply(number);
        for (int at = 0; isOpen && at < piece.length; at += MESSAGE_BYTES) {
          int length = Math.min(MESSAGE_BYTES, piece.length - at);
          isOpen =
              call.send(
                  message.setData(UnsafeByteOperations.unsafeWrap(piece, at, length)).build());
          message.clear();
        }
      }
      if (isOpen) {
        if (extent.getSizeBytes() == 0) {
          var _ = call.send(message.build());
        }
        call.halfClose();
      }
      return requireNonNull(call.receive(true), "the node sent no response");
    }
  }

  private <Q, A> void stream(MethodDescriptor<Q, A> method, Q request, Consumer<A> receiver) {
    try (ByteCall<Q, A> call = new ByteCall<>(channel, method, STALL_LIMIT)) {
      call.start();
      var _ = call.send(request);
      call.halfClose();
      for (A next = call.receive(false); next != null; next = call.receive(false)) {
        receiver.accept(next);
      }
    }
  }

  private BackupsGrpc.BackupsBlockingStub stub() {
    return BackupsGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_LIMIT);
  }
}

package dev.trivet.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.retry.RetryPolicy;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.GetBlobRequest;
import dev.trivet.proto.api.GetBlobResponse;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.proto.api.PutBlobResponse;
import dev.trivet.proto.blobs.Manifest;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Transfers that outlast the retry timeout while their node fails intermittently. */
@Timeout(60)
final class LongTransfersTest {
  private static final ByteString CONTENT = ByteString.copyFrom(new byte[1 << 20]);

  private static final String OVERWRITTEN = "overwritten";

  private final AtomicLong now = new AtomicLong();
  private final RetryPolicy retryPolicy =
      new RetryPolicy(
          Duration.ofSeconds(15),
          true,
          new Deadline.Ticker() {
            @Override
            public long nanoTime() {
              return now.get();
            }
          });
  private SmallNode node;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws IOException {
    node = SmallNode.with(new Restarting());
    channel = ManagedChannelBuilder.forTarget(node.endpoint()).usePlaintext().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    node.close();
  }

  @Test
  void anUploadThatIsSentOnceMoreSurvivesTheNextNodeThatRestarts() {
    BlobUpload upload =
        new BlobUpload(
            channel, PutBlobHeader.newBuilder().setBucket("b").setKey("k").build(), retryPolicy);

    for (int attempt = 0; attempt < 4; attempt++) {
      assertThatThrownBy(() -> upload.send(CONTENT.newInput()))
          .isInstanceOfSatisfying(
              TrivetException.class,
              lost -> assertThatCode(() -> upload.pauseOrThrow(lost)).doesNotThrowAnyException());
    }
  }

  @Test
  void aDownloadFromANodeThatStoodStillGoesOnAtAnother() throws IOException {
    ByteArrayOutputStream target = new ByteArrayOutputStream();

    new BlobDownload(channel, "b", "k", retryPolicy).part(0, 1, target);

    assertThat(target.toByteArray()).hasSize(1);
  }

  @Test
  void aDownloadResumesWithItsVersionAlthoughTheBlobWasOverwritten() throws IOException {
    ByteArrayOutputStream target = new ByteArrayOutputStream();

    Manifest read = new BlobDownload(channel, "b", OVERWRITTEN, retryPolicy).whole(target);

    assertThat(read.getVersion()).isOne();
    assertThat(target.toByteArray()).containsExactly(1, 1);
  }

  /** Each call is lost after a minute, but for the second get. */
  private final class Restarting extends BlobsGrpc.BlobsImplBase {
    private final AtomicInteger gets = new AtomicInteger();

    /** After the first call, version 2 is the current one. */
    private void sendOneByte(GetBlobRequest request, StreamObserver<GetBlobResponse> answer) {
      byte version = (byte) (request.getOffset() > 0 && request.getVersionId().isEmpty() ? 2 : 1);
      Manifest.Builder manifest =
          Manifest.newBuilder().setSizeBytes(2).setIsVersioned(true).setVersion(version);
      answer.onNext(GetBlobResponse.newBuilder().setManifest(manifest).build());
      answer.onNext(
          GetBlobResponse.newBuilder().setData(ByteString.copyFrom(new byte[] {version})).build());
      if (request.getOffset() == 0) {
        lose(answer);
      } else {
        answer.onCompleted();
      }
    }

    private void lose(StreamObserver<?> answer) {
      now.addAndGet(TimeUnit.MINUTES.toNanos(1));
      answer.onError(
          Status.UNAVAILABLE.asRuntimeException(
              StatusMapper.trailersOf(ErrorCode.NO_QUORUM_FOR_DATA.exception())));
    }

    @Override
    public StreamObserver<PutBlobRequest> putBlob(StreamObserver<PutBlobResponse> answer) {
      return new StreamObserver<>() {
        @Override
        public void onNext(PutBlobRequest request) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {
          lose(answer);
        }
      };
    }

    @Override
    public void getBlob(GetBlobRequest request, StreamObserver<GetBlobResponse> answer) {
      if (request.getKey().equals(OVERWRITTEN)) {
        sendOneByte(request, answer);
        return;
      }
      if (gets.getAndIncrement() == 0) {
        lose(answer);
        return;
      }
      answer.onNext(
          GetBlobResponse.newBuilder().setManifest(Manifest.newBuilder().setSizeBytes(1)).build());
      answer.onNext(GetBlobResponse.newBuilder().setData(CONTENT.substring(0, 1)).build());
      answer.onCompleted();
    }
  }
}

package dev.trivet.api.blobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.api.OpenPort;
import dev.trivet.api.QuietLog;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.CreateBucketRequest;
import dev.trivet.proto.api.GetBlobRequest;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.store.ReadView;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** How blobs use extents during long transfers. */
@Timeout(60)
@ExtendWith(ApiCluster.Shared.class)
@Tag("long")
final class BlobExtentsTest {
  private static final int EXTENT_BYTES = 1 << 30;
  private static final int PIECE_BYTES = 4 << 20;

  private final ApiNode node;

  BlobExtentsTest(ApiCluster cluster) {
    node = cluster.leader();
  }

  @Test
  void aBlobThatIsTooOldIsRejectedBeforeItsNextExtent() {
    try (BlobUpload upload = upload(node.replica, new FakeExtents(1))) {
      upload.accept(header("late"));
      fillExtent(upload);

      assertFails(ErrorCode.UPLOAD_EXPIRED, () -> upload.accept(piece(1)));
    }
  }

  @Test
  void aBlobThatHasATurnKeepsItForItsNextExtent() {
    FakeExtents fake = new FakeExtents(InstantSource.system().millis());
    try (BlobUpload upload = upload(node.replica, fake)) {
      upload.accept(header("long"));
      fillExtent(upload);
      upload.accept(piece(1));
    }

    assertThat(fake.turnCount()).isEqualTo(1);
  }

  /** The code tells clients that nothing was applied, so that they send it again. */
  @Test
  void aPutToANodeThatIsFarBehindIsKnownNotToBeApplied() {
    QuietLog behind =
        new QuietLog() {
          @Override
          public CompletableFuture<Long> readBarrier() {
            return CompletableFuture.failedFuture(new TimeoutException());
          }
        };
    try (BlobUpload upload = upload(behind, new FakeExtents(1))) {
      upload.accept(header("behind"));

      assertFails(ErrorCode.UNREACHABLE, () -> upload.accept(piece(PIECE_BYTES)));
    }
  }

  @Test
  void aDownloadHoldsItsExtentsUntilItsEnd() throws IOException {
    int size = 200_000;
    FakeExtents fake = new FakeExtents(1);
    try (BlobUpload upload = upload(node.replica, node.extents)) {
      upload.accept(header("held"));
      upload.accept(piece(size));
      var _ = upload.finish();
    }
    GetBlobRequest request = GetBlobRequest.newBuilder().setBucket("held").setKey("key").build();
    ByteArrayOutputStream read = new ByteArrayOutputStream();

    try (OpenPort port =
        OpenPort.of(
            List.of(new BlobsService(node.replica, objects(node.replica, fake), node.guard)),
            List.of())) {
      BlobsGrpc.newBlockingStub(port.channel())
          .getBlob(request)
          .forEachRemaining(reply -> read.writeBytes(reply.getData().toByteArray()));
    }

    assertThat(read.size()).isEqualTo(size);
    assertThat(fake.isAnyHeld()).isFalse();
  }

  @Test
  void theFinishedExtentsOfAFailedUploadAreDiscarded() {
    FakeExtents fake = new FakeExtents(System.currentTimeMillis());
    try (BlobUpload upload = upload(node.replica, fake)) {
      upload.accept(header("failed"));
      fillExtent(upload);
      upload.accept(piece(1));
    }

    assertThat(fake.discarded).hasSize(1);
  }

  private ObjectStore objects(CommandLog log, ExtentStorage extents) {
    return new ObjectStore(
        log,
        node.store,
        extents,
        new SpaceMonitor(DiskSpace.UNKNOWN, List::of),
        InstantSource.system(),
        () -> {
          try (ReadView view = node.store.view()) {
            return AccessRules.of(view);
          }
        });
  }

  private BlobUpload upload(CommandLog log, ExtentStorage extents) {
    return new BlobUpload(log, objects(log, extents), node.guard.caller());
  }

  private static void fillExtent(BlobUpload upload) {
    PutBlobRequest piece = piece(PIECE_BYTES);
    for (int sent = 0; sent < EXTENT_BYTES; sent += PIECE_BYTES) {
      upload.accept(piece);
    }
  }

  private static void assertFails(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(TrivetException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  /** Of a blob in a new bucket. */
  private PutBlobRequest header(String bucket) {
    var _ =
        BlobsGrpc.newBlockingStub(node.channel)
            .createBucket(CreateBucketRequest.newBuilder().setBucket(bucket).build());
    return PutBlobRequest.newBuilder()
        .setHeader(PutBlobHeader.newBuilder().setBucket(bucket).setKey("key"))
        .build();
  }

  private static PutBlobRequest piece(int bytes) {
    return PutBlobRequest.newBuilder().setData(ByteString.copyFrom(new byte[bytes])).build();
  }
}

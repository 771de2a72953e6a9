package dev.trivet.api.space;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.api.edge.Statuses;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.CreateBucketRequest;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.DeleteVolumeRequest;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.ObjectsGrpc;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.proto.api.PutBlobResponse;
import dev.trivet.proto.api.RenewSessionRequest;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentRequest;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Unlink;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.log.LeaseTerms;
import dev.trivet.state.entry.ExtentId;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Three nodes whose disks report as much free space as the test says. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class FullDiskTest {
  private static final long HARD_LIMIT = 64 << 20;
  private static final long SOFT_LIMIT = HARD_LIMIT + (128 << 20);
  private static final ByteString NAME = ByteString.copyFromUtf8("file");

  private final ApiCluster cluster = new ApiCluster();
  private final ApiNode node = cluster.nodes.getFirst();
  private final ApiNode other = cluster.nodes.getLast();
  private final VolumesGrpc.VolumesBlockingStub volumes = VolumesGrpc.newBlockingStub(node.channel);
  private final BlobsGrpc.BlobsBlockingStub blobs = BlobsGrpc.newBlockingStub(node.channel);
  private String volume = "";
  private long session;
  private long file;

  FullDiskTest() throws IOException {}

  @BeforeEach
  void openVolume(TestInfo test) {
    setFree(ApiNode.DISK_BYTES);
    volume = test.getTestMethod().orElseThrow().getName();
    await().atMost(ApiCluster.PATIENCE).ignoreExceptions().until(() -> create(volume).hasVolume());
    awaitAvailable(ApiNode.DISK_BYTES - SOFT_LIMIT);
    session =
        volumes
            .openSession(
                OpenSessionRequest.newBuilder()
                    .setVolume(volume)
                    .setHolder("test")
                    .setTtlMillis(60_000)
                    .build())
            .getSession()
            .getSessionId();
    file = mutate(1, make(NAME)).getResults(0).getAttributes().getInode();
  }

  @AfterAll
  void close() throws IOException {
    cluster.close();
  }

  @Test
  void responsesReportTheFullestMemberAndOnlyTheStatusCountsTheTrash() {
    var _ = create("trashed");
    var _ = volumes.deleteVolume(DeleteVolumeRequest.newBuilder().setName("trashed").build());
    other.freeBytes.set(SOFT_LIMIT + 5000);
    awaitAvailable(5000);

    ClusterSpace space = mutate(2, write()).getSpace();
    assertThat(space.getAvailableBytes()).isEqualTo(5000);
    assertThat(space.getTotalBytes()).isEqualTo(ApiNode.DISK_BYTES);
    assertThat(space().hasTrash()).isFalse();
    assertThat(
            volumes
                .renewSession(RenewSessionRequest.newBuilder().setSessionId(session).build())
                .getSpace())
        .isEqualTo(space());
    ClusterStatusResponse status =
        AdminGrpc.newBlockingStub(node.channel).status(ClusterStatusRequest.getDefaultInstance());
    assertThat(status.getSpace().getAvailableBytes()).isEqualTo(5000);
    assertThat(status.getSpace().getTrash().getVolumeCount()).isOne();
    assertThat(status.getMembersList())
        .extracting(MemberStatus::getDiskFreeBytes)
        .contains(SOFT_LIMIT + 5000);
  }

  @Test
  void theSoftLimitRejectsBlobsAndNewNamesButTakesWriteBack() {
    CreateBucketRequest bucket = CreateBucketRequest.newBuilder().setBucket("soft").build();
    var _ = blobs.createBucket(bucket);
    other.freeBytes.set(SOFT_LIMIT);
    awaitAvailable(0);

    assertNoSpace(() -> putBlob("soft", 10));
    assertNoSpace(() -> putBlob("soft", 200_000));
    assertNoSpace(() -> create("new"));
    assertNoSpace(
        () -> blobs.createBucket(CreateBucketRequest.newBuilder().setBucket("new").build()));
    assertThat(create(volume).hasVolume()).isTrue();
    assertThat(writeExtent().hasExtent()).isTrue();
    assertThat(mutate(2, write()).getResultsCount()).isOne();

    other.freeBytes.set(SOFT_LIMIT + (1 << 20));
    awaitAvailable(1 << 20);
    assertThat(putBlob("soft", 200_000).hasManifest()).isTrue();
  }

  @Test
  void theSoftLimitRejectsCopiesAndUploadsButNotDeletions() {
    ObjectsGrpc.ObjectsBlockingStub objects = ObjectsGrpc.newBlockingStub(node.channel);
    var _ = blobs.createBucket(CreateBucketRequest.newBuilder().setBucket("full").build());
    var _ = putBlob("full", 10);
    String key =
        objects
            .listObjects(ListRequest.newBuilder().setBucket("full").build())
            .getObjects(0)
            .getKey();
    CopyObject.Builder copy = CopyObject.newBuilder().setBucket("full").setKey("copy");
    copy.getSourceBuilder().setBucket("full").setKey(key);
    DeleteObjects.Builder delete = DeleteObjects.newBuilder().setBucket("full");
    delete.addObjectsBuilder().setKey(key);
    other.freeBytes.set(SOFT_LIMIT);
    awaitAvailable(0);

    assertNoSpace(() -> objects.copy(copy.build()));
    assertNoSpace(() ->
        objects.createUpload(CreateUpload.newBuilder().setBucket("full").setKey(key).build()));
    assertThat(objects.delete(delete.build()).getDeleted(0).getErrorCode()).isEmpty();
  }

  @Test
  void theHardLimitRejectsVolumeWritesButNotKeysOrDeletes() {
    setFree(HARD_LIMIT);

    assertNoSpace(this::writeExtent);
    assertNoSpace(() -> mutate(2, write()));
    assertNoSpace(() -> mutate(3, make(ByteString.copyFromUtf8("new"))));
    node.put("key", "value");
    Operation unlink =
        Operation.newBuilder().setUnlink(Unlink.newBuilder().setParent(1).setName(NAME)).build();
    assertThat(mutate(4, unlink).getResultsCount()).isOne();
  }

  @Test
  void whatAMountHasAcceptedIsStoredBelowTheHardLimitUntilTheLastMargin() {
    LeaseTerms lease = LeaseTerms.newBuilder().setMillis(60_000).build();
    var _ =
        volumes.renewSession(
            RenewSessionRequest.newBuilder().setSessionId(session).setLease(lease).build());
    Operation accepted = write().toBuilder().setIsAdmitted(true).build();

    setFree(HARD_LIMIT - (1 << 20));
    assertThat(writeExtent().hasExtent()).isTrue();
    assertThat(mutate(2, accepted).getResultsCount()).isOne();
    assertNoSpace(() -> mutate(3, write()));

    setFree(HARD_LIMIT / 2);
    assertNoSpace(this::writeExtent);
    assertNoSpace(() -> mutate(4, accepted));
  }

  @Test
  void aRetryGetsTheFirstOutcomeWhateverTheSpaceIsByThen() {
    MutateResponse applied = mutate(2, write());
    setFree(HARD_LIMIT);
    assertThat(mutate(2, write()).getResultsList()).isEqualTo(applied.getResultsList());

    assertNoSpace(() -> mutate(3, write()));
    setFree(ApiNode.DISK_BYTES);
    awaitAvailable(ApiNode.DISK_BYTES - SOFT_LIMIT);
    assertNoSpace(() -> mutate(3, write()));
    assertThat(mutate(4, write()).getResultsCount()).isOne();
    assertThatThrownBy(() -> mutate(5, Operation.getDefaultInstance()))
        .hasMessageContaining("INVALID_ARGUMENT");
  }

  @Test
  void aDiscardedExtentIsDeletedOnEveryNode() {
    ExtentId id;
    try (var upload = node.extents.begin()) {
      upload.write(ByteBuffer.allocate(10));
      id = ExtentId.of(upload.finish().getId());
    }
    await()
        .atMost(ApiCluster.PATIENCE)
        .until(() -> cluster.nodes.stream().allMatch(each -> each.local.isHere(id)));

    node.extents.discard(List.of(id));

    await()
        .atMost(ApiCluster.PATIENCE)
        .until(() -> cluster.nodes.stream().noneMatch(each -> each.local.isHere(id)));
  }

  private void setFree(long bytes) {
    cluster.nodes.forEach(each -> each.freeBytes.set(bytes));
  }

  private void awaitAvailable(long bytes) {
    await().atMost(ApiCluster.PATIENCE).until(() -> space().getAvailableBytes() == bytes);
  }

  private ClusterSpace space() {
    return cluster
        .whenLed(() -> volumes.getVolume(GetVolumeRequest.newBuilder().setName(volume).build()))
        .getSpace();
  }

  private VolumeResponse create(String name) {
    return cluster.whenLed(() ->
        volumes.createVolume(
            CreateVolumeRequest.newBuilder().setName(name).setIfAbsent(true).build()));
  }

  private MutateResponse mutate(long sequence, Operation operation) {
    return cluster.whenLed(() ->
        volumes.mutate(
            MutateRequest.newBuilder()
                .setSessionId(session)
                .setSequence(sequence)
                .addOperations(operation)
                .build()));
  }

  private static Operation make(ByteString name) {
    return Operation.newBuilder()
        .setMakeNode(MakeNode.newBuilder().setParent(1).setName(name).setMode(0100644))
        .build();
  }

  private Operation write() {
    Slice.Builder slice = Slice.newBuilder().setLength(NAME.size()).setInline(NAME);
    return Operation.newBuilder()
        .setWrite(Write.newBuilder().setInode(file).addSlices(slice))
        .build();
  }

  private WriteExtentResponse writeExtent() {
    return upload(
        VolumesGrpc.newStub(node.channel)::writeExtent,
        List.of(WriteExtentRequest.newBuilder().setSessionId(session).setData(NAME).build()));
  }

  private PutBlobResponse putBlob(String bucket, int size) {
    return upload(
        BlobsGrpc.newStub(node.channel)::putBlob,
        List.of(
            PutBlobRequest.newBuilder()
                .setHeader(PutBlobHeader.newBuilder().setBucket(bucket).setKey("key"))
                .build(),
            PutBlobRequest.newBuilder().setData(ByteString.copyFrom(new byte[size])).build()));
  }

  private static <Q, A> A upload(
      Function<StreamObserver<A>, StreamObserver<Q>> method, List<Q> messages) {
    CompletableFuture<A> response = new CompletableFuture<>();
    StreamObserver<Q> requests =
        method.apply(
            new StreamObserver<>() {
              @Override
              public void onNext(A value) {
                response.complete(value);
              }

              @Override
              public void onError(Throwable failure) {
                response.completeExceptionally(failure);
              }

              @Override
              public void onCompleted() {}
            });
    messages.forEach(requests::onNext);
    requests.onCompleted();
    return response.join();
  }

  private static void assertNoSpace(ThrowingCallable call) {
    assertThatThrownBy(call)
        .satisfies(thrown -> {
          Metadata trailers = requireNonNull(Status.trailersFromThrowable(thrown));
          assertThat(trailers.get(Statuses.ERROR_NAME)).isEqualTo("NO_SPACE");
          assertThat(new String(requireNonNull(trailers.get(Statuses.MESSAGE)), UTF_8))
              .contains("trivet df", "trivet volume purge --all");
        });
  }
}

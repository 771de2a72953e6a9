package dev.trivet.node;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.edge.Statuses;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.AddMemberRequest;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.api.CreateBucketRequest;
import dev.trivet.proto.api.GetBlobRequest;
import dev.trivet.proto.api.ListBucketsRequest;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.api.MembersResponse;
import dev.trivet.proto.api.PromoteMemberRequest;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.proto.api.RemoveMemberRequest;
import dev.trivet.proto.etcd.ClusterGrpc;
import dev.trivet.proto.etcd.MemberAddRequest;
import dev.trivet.proto.etcd.MemberPromoteRequest;
import dev.trivet.proto.etcd.MemberRemoveRequest;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Membership changes on real nodes while some of them lack extents. */
@Timeout(300)
@Tag("system")
final class MembershipCopiesTest {
  private static final String BUCKET = "copies";
  private static final int BLOBS = 3;

  @TempDir Path directory = Path.of("");
  private @Nullable InProcessCluster cluster;

  @AfterEach
  void stopNodes() {
    cluster().close();
  }

  @Test
  void removalIsRejectedUntilTheReturnedMemberHasFetchedTheExtents() throws Exception {
    startWithN3Behind();
    MemberRemoveRequest removeN1 =
        MemberRemoveRequest.newBuilder().setID(member("n2", "n1", "VOTER").getMemberId()).build();

    assertRejected(
        ErrorCode.COPIES_MISSING,
        "without n1, fewer than 2 of the 2 remaining voters hold 3 extents",
        () -> remove("n3", "n1", /* force= */ false));
    assertRejected(ErrorCode.COPIES_MISSING, "without n1", () -> etcd("n2").memberRemove(removeN1));

    cluster().unblockExtents("n3");
    removeEventually("n3", "n1");
    removeEventually("n3", "n2");
    assertBlobsReadable("n3");
  }

  @Test
  void aLostDiskIsReplacedWithoutForceWhileAnotherMemberHasACopy() throws Exception {
    startWithN3Behind();
    cluster().loseDisk("n1");
    cluster().start("n1");

    patiently().until(() -> add("n2", "n1").getWarningsList().isEmpty());
    patiently().until(() -> promote("n2", "n1", /* force= */ false).getWarningsList().isEmpty());

    cluster().stop("n2");
    assertBlobsReadable("n1");
  }

  @Test
  void forceReportsWhatIsLostAndLostExtentsBlockNoLaterChange() throws Exception {
    startWithN3Behind();
    assertThat(
            patiently()
                .until(() -> remove("n3", "n1", /* force= */ true), _ -> true)
                .getWarningsList())
        .contains("without n1, fewer than 2 of the 2 remaining voters hold 3 extents");
    cluster().stop("n1");

    assertRejected(
        ErrorCode.COPIES_MISSING,
        "no member that responds holds 3 extents",
        () -> remove("n3", "n2", /* force= */ false));
    assertThat(
            patiently()
                .until(() -> remove("n3", "n2", /* force= */ true), _ -> true)
                .getWarningsList())
        .anyMatch(line -> line.endsWith("3 extents: the blobs and files stored there are lost"));
    cluster().stop("n2");

    cluster().start("n4");
    patiently().until(() -> add("n3", "n4").getMembersCount() == 2);
    patiently().until(() -> promote("n3", "n4", /* force= */ false).getWarningsList().isEmpty());
  }

  @Test
  void replacingTheOnlyHolderOfExtentsIsRejected() throws Exception {
    startWithN3Behind();
    cluster().start("n4");
    var _ = member("n3", "n4", "WAITING");
    cluster().blockExtents("n4");
    patiently().until(() -> add("n3", "n4").getMembersCount() == 4);
    patiently().until(() -> promote("n3", "n4", /* force= */ true).getWarningsCount() > 0);
    patiently().until(() -> remove("n3", "n1", /* force= */ true).getWarningsCount() > 0);
    cluster().stop("n1");
    cluster().loseDisk("n2");
    cluster().start("n2");
    var _ = member("n3", "n2", "WAITING");

    assertRejected(
        ErrorCode.COPIES_MISSING, "are lost; no response from n2", () -> add("n3", "n2"));
  }

  @Test
  void aLearnerGetsItsVoteOnlyWithAllExtentsAndDespiteSteadyWrites() throws Exception {
    start(1);
    putBlobs("n1");
    cluster().start("n2");
    var _ = member("n1", "n2", "WAITING");
    cluster().blockExtents("n2");
    var _ =
        etcd("n1")
            .memberAdd(
                MemberAddRequest.newBuilder()
                    .addPeerURLs("http://" + cluster().addresses("n2").peer())
                    .build());
    MemberPromoteRequest promoteN2 =
        MemberPromoteRequest.newBuilder()
            .setID(member("n1", "n2", "LEARNER").getMemberId())
            .build();

    assertRejected(
        ErrorCode.COPIES_MISSING,
        "n2 has yet to fetch 3 extents",
        () -> promote("n1", "n2", /* force= */ false));
    assertRejected(ErrorCode.LEARNER_NOT_READY, "", () -> etcd("n1").memberPromote(promoteN2));
    var _ = member("n1", "n2", "LEARNER");

    cluster().unblockExtents("n2");
    AtomicBoolean isDone = new AtomicBoolean();
    try (ExecutorService writer = Executors.newSingleThreadExecutor()) {
      Future<?> writes =
          writer.submit(() -> {
            for (int i = BLOBS; !isDone.get(); i++) {
              put("n1", i);
            }
          });
      try {
        var _ = member("n1", "n2", "VOTER");
      } finally {
        isDone.set(true);
      }
      writes.get();
    }
    removeEventually("n2", "n1");
    assertBlobsReadable("n2");
  }

  private void start(int founderCount) {
    cluster = new InProcessCluster(directory, founderCount);
    CreateBucketRequest create = CreateBucketRequest.newBuilder().setBucket(BUCKET).build();
    BlobsGrpc.BlobsBlockingStub blobs = BlobsGrpc.newBlockingStub(cluster().channel("n1"));
    patiently()
        .until(() -> {
          if (blobs.listBuckets(ListBucketsRequest.getDefaultInstance()).getBucketsCount() > 0) {
            return true;
          }
          var _ = blobs.createBucket(create);
          return false;
        });
    // Ratis ignores the vote of a node whose log is still empty, so none may be stopped earlier.
    ListBucketsRequest list = ListBucketsRequest.getDefaultInstance();
    for (int i = 2; i <= founderCount; i++) {
      BlobsGrpc.BlobsBlockingStub other = BlobsGrpc.newBlockingStub(cluster().channel("n" + i));
      patiently().until(() -> other.listBuckets(list).getBucketsCount() > 0);
    }
  }

  /** The blobs are on n1 and n2. n3 was down meanwhile, is back, and cannot fetch them. */
  private void startWithN3Behind() throws Exception {
    start(3);
    cluster().stop("n3");
    putBlobs("n1");
    cluster().blockExtents("n3");
    cluster().start("n3");
    for (String at : List.of("n1", "n2", "n3")) {
      patiently().until(() -> member(at, "n3", "VOTER").getMissingExtents() == BLOBS);
    }
  }

  private void putBlobs(String at) {
    for (int i = 0; i < BLOBS; i++) {
      put(at, i);
    }
  }

  private void put(String at, int number) {
    patiently().until(() -> putOnce(at, number));
  }

  private boolean putOnce(String at, int number) throws StatusException, InterruptedException {
    var call = BlobsGrpc.newBlockingV2Stub(cluster().channel(at)).putBlob();
    PutBlobHeader header =
        PutBlobHeader.newBuilder().setBucket(BUCKET).setKey("b" + number).build();
    var _ = call.write(PutBlobRequest.newBuilder().setHeader(header).build());
    var _ = call.write(PutBlobRequest.newBuilder().setData(content(number)).build());
    call.halfClose();
    return call.read() != null;
  }

  /** Too large to be stored in the log. */
  private static ByteString content(int number) {
    byte[] bytes = new byte[200_000];
    new Random(number).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private void assertBlobsReadable(String at) {
    for (int i = 0; i < BLOBS; i++) {
      GetBlobRequest request =
          GetBlobRequest.newBuilder().setBucket(BUCKET).setKey("b" + i).build();
      ByteString expected = content(i);
      patiently()
          .until(() -> {
            ByteString.Output read = ByteString.newOutput();
            var parts = BlobsGrpc.newBlockingStub(cluster().channel(at)).getBlob(request);
            while (parts.hasNext()) {
              parts.next().getData().writeTo(read);
            }
            return read.toByteString().equals(expected);
          });
    }
  }

  /** Waits until a node lists a member with this role. */
  private MemberStatus member(String at, String name, String role) {
    return patiently()
        .until(
            () ->
                members(at).stream()
                    .filter(each -> each.getName().equals(name) && each.getRole().equals(role))
                    .findFirst()
                    .orElseThrow(),
            _ -> true);
  }

  private List<MemberStatus> members(String at) {
    return admin(at).status(ClusterStatusRequest.getDefaultInstance()).getMembersList();
  }

  private void removeEventually(String at, String name) throws Exception {
    patiently()
        .until(() ->
            members(at).stream().noneMatch(each -> each.getName().equals(name))
                || remove(at, name, /* force= */ false).getWarningsList().isEmpty());
    cluster().stop(name);
  }

  private MembersResponse add(String at, String name) {
    return admin(at).addMember(AddMemberRequest.newBuilder().setName(name).build());
  }

  private MembersResponse promote(String at, String name, boolean force) {
    return admin(at)
        .promoteMember(PromoteMemberRequest.newBuilder().setName(name).setForce(force).build());
  }

  private MembersResponse remove(String at, String name, boolean force) {
    return admin(at)
        .removeMember(RemoveMemberRequest.newBuilder().setName(name).setForce(force).build());
  }

  private AdminGrpc.AdminBlockingStub admin(String at) {
    return AdminGrpc.newBlockingStub(cluster().channel(at));
  }

  private ClusterGrpc.ClusterBlockingStub etcd(String at) {
    return ClusterGrpc.newBlockingStub(cluster().channel(at));
  }

  private InProcessCluster cluster() {
    return requireNonNull(cluster);
  }

  /** Other errors are retried, since an election may be in progress. Success fails at once. */
  private static void assertRejected(ErrorCode code, String reason, ThrowingCallable change) {
    patiently()
        .until(() -> {
          StatusRuntimeException error = catchThrowableOfType(StatusRuntimeException.class, change);
          assertThat(error).as("the rejection").isNotNull();
          return code.name().equals(requireNonNull(error.getTrailers()).get(Statuses.ERROR_NAME))
              && String.valueOf(error.getMessage()).contains(reason);
        });
  }

  private static ConditionFactory patiently() {
    return await()
        .atMost(Duration.ofSeconds(60))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(100))
        .ignoreExceptionsMatching(error -> error instanceof Exception);
  }
}

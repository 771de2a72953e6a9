package dev.trivet.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.Outcome;
import dev.trivet.chaos.environment.MadeUpNodes;
import dev.trivet.chaos.environment.SmallStore;
import dev.trivet.proto.etcd.HashKVRequest;
import dev.trivet.proto.etcd.HashKVResponse;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Nodes that need long to read all their keys. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ReplicaHashesTest {
  /** A node whose hash takes so long; who will not be there any more then gets no answer. */
  private static final class SlowHash extends MaintenanceGrpc.MaintenanceImplBase {
    private final Duration scan;
    private final int hash;

    SlowHash(Duration scan, int hash) {
      this.scan = scan;
      this.hash = hash;
    }

    @Override
    public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> caller) {
      Deadline deadline = Context.current().getDeadline();
      if (deadline == null || deadline.timeRemaining(TimeUnit.SECONDS) >= scan.toSeconds()) {
        caller.onNext(HashKVResponse.newBuilder().setHashRevision(7).setHash(hash).build());
        caller.onCompleted();
      }
    }
  }

  /** A node that fails all requests after the first few. */
  private static final class FewHashes extends MaintenanceGrpc.MaintenanceImplBase {
    private final AtomicInteger left;
    private final int hash;

    FewHashes(int responses, int hash) {
      this.left = new AtomicInteger(responses);
      this.hash = hash;
    }

    @Override
    public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> caller) {
      if (left.getAndDecrement() > 0) {
        caller.onNext(HashKVResponse.newBuilder().setHashRevision(7).setHash(hash).build());
        caller.onCompleted();
      } else {
        caller.onError(Status.DEADLINE_EXCEEDED.asException());
      }
    }
  }

  private static Judgement judged(Duration scan, Duration limit) throws Exception {
    try (SmallStore store = new SmallStore(new SlowHash(scan, 1));
        MadeUpNodes nodes = new MadeUpNodes(new MadeUpNodes.One("n1", store.endpoint(), 0))) {
      nodes.startAll();
      return new ReplicaHashes(nodes, 2, limit).judge();
    }
  }

  @Test
  void aScanOfFiftySecondsIsWaitedFor() throws Exception {
    Judgement judgement = judged(Duration.ofSeconds(50), Duration.ofMinutes(10));

    assertThat(judgement.passed()).as("%s", judgement).isTrue();
  }

  @Test
  void aNodeThatNeverAnswersIsGivenUpWhenTheTimeIsOver() throws Exception {
    Judgement judgement = judged(Duration.ofDays(1), Duration.ofMillis(300));

    assertThat(judgement.outcome()).isEqualTo(Outcome.UNDECIDED);
  }

  @Test
  void aDifferenceCountsThoughAnotherNodeNeverAnswers() throws Exception {
    try (SmallStore one = new SmallStore(new FewHashes(2, 1));
        SmallStore other = new SmallStore(new FewHashes(2, 2));
        SmallStore silent = new SmallStore(new FewHashes(0, 1));
        MadeUpNodes nodes =
            new MadeUpNodes(
                new MadeUpNodes.One("n1", one.endpoint(), 0),
                new MadeUpNodes.One("n2", other.endpoint(), 0),
                new MadeUpNodes.One("n3", silent.endpoint(), 0))) {
      nodes.startAll();

      // A round takes two responses of a node, so the second gets none.
      Judgement judgement = new ReplicaHashes(nodes, 2, Duration.ofMinutes(10)).judge();

      assertThat(judgement.outcome()).isEqualTo(Outcome.BROKEN);
    }
  }
}

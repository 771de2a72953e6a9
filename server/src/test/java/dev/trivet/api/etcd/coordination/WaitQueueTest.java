package dev.trivet.api.etcd.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.api.QuietLog;
import dev.trivet.api.auth.Authentication;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.api.edge.KnownLeader;
import dev.trivet.api.edge.LeaderWait;
import dev.trivet.api.edge.RequestLimits;
import dev.trivet.api.etcd.Headers;
import dev.trivet.api.etcd.KeyService;
import dev.trivet.api.etcd.LeaderRequirement;
import dev.trivet.api.etcd.LeaseService;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.Leadership;
import dev.trivet.replicate.server.Replica;
import dev.trivet.state.auth.AccessRules;
import dev.trivet.store.ReadView;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Places in a line when the leader is lost. */
@Timeout(60)
@ExtendWith(ApiCluster.Shared.class)
final class WaitQueueTest {
  private static final ByteString NAME = ByteString.copyFromUtf8("line");
  private static final String GONE = "the client disconnected";

  private final ApiNode node;
  private final Authentication authentication;
  private final LosingLog log;
  private final WaitQueue waitQueue;

  WaitQueueTest(ApiCluster cluster) {
    node = cluster.leader();
    log = new LosingLog(node.replica);
    authentication =
        new Authentication(
            TokenKind.SIMPLE,
            this::access,
            log,
            node.store,
            node.replica.clock(),
            InstantSource.system());
    KnownLeader leader = new KnownLeader(log);
    Headers headers = new Headers("00000000000000c1", node.self, leader);
    KeyService keys =
        new KeyService(log, node.store, headers, RequestLimits.DEFAULT, authentication.guard());
    LeaseService leases =
        new LeaseService(
            log,
            new LeaderWait(),
            node.store,
            headers,
            node.lessor,
            authentication.guard(),
            new LeaderRequirement(leader));
    waitQueue = new WaitQueue(new KeyCalls(keys, leases, authentication.guard()), node.hub);
  }

  @AfterEach
  void close() {
    authentication.close();
  }

  @Test
  void aPlaceThatWasGivenUpGoesThoughTheFirstDeletionIsLostWithTheLeader() {
    long lease = grant();

    assertThatThrownBy(() ->
            waitQueue.enter(
                NAME,
                lease,
                ByteString.EMPTY,
                place -> {
                  log.losses.set(1);
                  return giveUp(place);
                }))
        .hasMessage(GONE);

    await().atMost(ApiCluster.PATIENCE).until(() -> places() == 0);
    assertThat(log.losses).hasValue(0);
  }

  /** The next leader has the place in its log, and the caller does not know of it. */
  @Test
  void anEntryIsRemovedWithItsCallEvenIfItsCreationWasNeverAcknowledged() {
    long lease = grant();
    log.lostAnswers.set(1);

    assertThatThrownBy(() -> waitQueue.enter(NAME, lease, ByteString.EMPTY, WaitQueueTest::giveUp))
        .hasMessage(GONE);

    await().atMost(ApiCluster.PATIENCE).until(() -> places() == 0);
    assertThat(log.lostAnswers).hasValue(0);
  }

  private long grant() {
    return LeaseGrpc.newBlockingStub(node.channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(1_000).build())
        .getID();
  }

  private static Object giveUp(WaitQueue.Place place) {
    throw ErrorCode.DEADLINE_EXCEEDED.exception(GONE);
  }

  private AccessRules access() {
    try (ReadView view = node.store.view()) {
      return AccessRules.of(view);
    }
  }

  private long places() {
    RangeRequest everybody = WaitQueue.everybody(NAME).build();
    return KVGrpc.newBlockingStub(node.channel).range(everybody).getCount();
  }

  /** Loses what it is given, as a leader does that is killed. */
  private static final class LosingLog extends QuietLog {
    private final Replica replica;

    /** So many of the next commands. */
    private final AtomicInteger losses = new AtomicInteger();

    /** This many of the next commands are applied, but their responses are lost. */
    private final AtomicInteger lostAnswers = new AtomicInteger();

    LosingLog(Replica replica) {
      this.replica = replica;
    }

    @Override
    public CompletableFuture<Committed> propose(Command command) {
      if (isNext(losses)) {
        return CompletableFuture.failedFuture(ErrorCode.OUTCOME_UNKNOWN.exception());
      }
      CompletableFuture<Committed> done = replica.propose(command);
      return isNext(lostAnswers)
          ? done.thenCompose(
              _ -> CompletableFuture.failedFuture(ErrorCode.OUTCOME_UNKNOWN.exception()))
          : done;
    }

    private static boolean isNext(AtomicInteger count) {
      return count.getAndUpdate(left -> Math.max(0, left - 1)) > 0;
    }

    @Override
    public CompletableFuture<Long> readBarrier() {
      return replica.readBarrier();
    }

    @Override
    public Leadership leadership() {
      return replica.leadership();
    }
  }
}

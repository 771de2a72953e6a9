package dev.trivet.replicate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.replicate.ReplicaObservers;
import dev.trivet.replicate.apply.AppliedIndex;
import dev.trivet.replicate.apply.HashHistory;
import dev.trivet.replicate.apply.ReplicatedState;
import dev.trivet.replicate.snapshot.LogRetention;
import dev.trivet.replicate.snapshot.SnapshotSizeTrigger;
import dev.trivet.state.StateMachine;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BrokenApplyTest {
  @TempDir Path folder;

  @Test
  void afterAnEntryThatFailedNothingIsAppliedNorComplainedOfAgainAndTheNodeCanEnd() {
    List<Throwable> fatal = new ArrayList<>();
    try (Store store = Store.open(folder, StoreOptions.DEFAULT)) {
      ReplicatedState state = state(store, fatal);

      CompletableFuture<Message> first = state.applyTransaction(entry(state, 1));
      CompletableFuture<Message> second = state.applyTransaction(entry(state, 2));

      assertThat(first).isCompletedExceptionally();
      assertThat(second).isNotDone();
      // Ratis's own end waits for it.
      state.completePending();
      assertThat(second).isCompleted();
      assertThat(fatal).hasSize(1);
      assertThat(store.applied().index()).isNegative();
    }
  }

  @Test
  void aNewLeadersFirstEntryDoesNotRaiseTheAppliedIndexPastAFailedEntry() {
    try (Store store = Store.open(folder, StoreOptions.DEFAULT)) {
      ReplicatedState state = state(store, new ArrayList<>());
      state.notifyTermIndexUpdated(1, 0);
      assertThat(state.applyTransaction(entry(state, 1))).isCompletedExceptionally();

      state.notifyTermIndexUpdated(2, 2);

      assertThat(state.getLastAppliedTermIndex().getIndex()).isZero();
    }
  }

  /** The first could not be renamed to its place. */
  @Test
  void aSnapshotIsTakenInAfterOneThatCouldNotBePutInPlace() {
    try (Store store = Store.open(folder, StoreOptions.DEFAULT)) {
      ReplicatedState state = state(store, new ArrayList<>());
      state.getLifeCycle().transition(LifeCycle.State.STARTING);
      state.getLifeCycle().transition(LifeCycle.State.RUNNING);

      state.pause();
      state.pause();

      assertThat(state.getLifeCycleState()).isEqualTo(LifeCycle.State.PAUSED);
    }
  }

  /** Its disk stalled while the others continued. */
  @Test
  void aSnapshotThatFailsSinceAnotherTakesItsPlaceDoesNotEndTheNode() {
    List<Throwable> fatal = new ArrayList<>();
    try (Store store = Store.open(folder, StoreOptions.DEFAULT)) {
      ReplicatedState state = state(store, fatal);
      state.getLifeCycle().transition(LifeCycle.State.STARTING);
      state.getLifeCycle().transition(LifeCycle.State.RUNNING);
      state.pause();

      assertThatThrownBy(state::takeSnapshot).isInstanceOf(IOException.class);

      assertThat(fatal).isEmpty();
    }
  }

  private static ReplicatedState state(Store store, List<Throwable> fatal) {
    return new ReplicatedState(
        new StateMachine(store, _ -> true),
        new ReplicaObservers(List.of(), _ -> {}, fatal::add),
        new HashHistory(store),
        new AppliedIndex(),
        _ -> {},
        new SnapshotSizeTrigger(Long.MAX_VALUE),
        new LogRetention(0));
  }

  /** No batch of commands has this form. */
  private static TransactionContext entry(ReplicatedState state, long index) {
    return TransactionContext.newBuilder()
        .setServerRole(RaftPeerRole.FOLLOWER)
        .setStateMachine(state)
        .setLogEntry(
            LogEntryProto.newBuilder()
                .setTerm(1)
                .setIndex(index)
                .setStateMachineLogEntry(
                    StateMachineLogEntryProto.newBuilder()
                        .setLogData(ByteString.copyFrom(new byte[] {-1, -1})))
                .build())
        .build();
  }
}

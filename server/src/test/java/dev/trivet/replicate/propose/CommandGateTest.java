package dev.trivet.replicate.propose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.UnknownFieldSet;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.replicate.Committed;
import dev.trivet.state.cluster.FeatureLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** What may enter the log. */
final class CommandGateTest {
  private static final UnknownFieldSet UNKNOWN =
      UnknownFieldSet.newBuilder()
          .addField(999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();
  private static final Command UPDATE =
      Command.newBuilder().setUpdateVolume(UpdateVolume.newBuilder().setSkipsBackups(true)).build();

  private final AtomicInteger level = new AtomicInteger();
  private final CommandGate gate = new CommandGate(level::get, 0);
  private final List<Command> appended = new ArrayList<>();

  @Test
  void whatThisBuildDoesNotKnowIsRejected() {
    Command newField =
        Command.newBuilder()
            .setCreateVolume(CreateVolume.newBuilder().setUnknownFields(UNKNOWN))
            .build();

    for (Command command :
        List.of(
            Command.getDefaultInstance(),
            newField,
            FeatureLevel.raiseTo(FeatureLevel.HIGHEST + 1))) {
      assertThat(admit(command, 0)).isCompletedExceptionally();
    }
    assertThat(appended).isEmpty();
  }

  @Test
  void unknownFieldsOfEtcdRequestsAreDiscarded() {
    PutRequest.Builder put = PutRequest.newBuilder().setLease(5);
    Command known = txn(put);

    assertThat(admit(txn(put.setUnknownFields(UNKNOWN)), 0)).isCompleted();
    assertThat(appended).containsExactly(known);
  }

  @Test
  void aCommandOfAHigherLevelIsRejectedUnlessThisNodeOnlyLagged() {
    assertThatThrownBy(() -> admit(UPDATE, 9).join())
        .hasMessageContaining("needs feature level 10");
    assertThat(appended).isEmpty();

    assertThat(admit(UPDATE, 10)).isCompleted();
  }

  @Test
  void aNewClusterRaisesItsLevelUntilThatIsApplied() {
    CommandGate bootstrapped = new CommandGate(level::get, 1);

    bootstrapped.raiseToInitialLevel(this::append);
    level.set(1);
    bootstrapped.raiseToInitialLevel(this::append);

    assertThat(appended).containsExactly(FeatureLevel.raiseTo(1));
  }

  private static Command txn(PutRequest.Builder put) {
    return Command.newBuilder()
        .setTxn(TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put)))
        .build();
  }

  private CompletableFuture<Committed> admit(Command command, int levelAfterBarrier) {
    return gate.admit(
        command,
        () -> {
          level.set(levelAfterBarrier);
          return CompletableFuture.completedFuture(1L);
        },
        this::append);
  }

  private CompletableFuture<Committed> append(Command command) {
    appended.add(command);
    return CompletableFuture.completedFuture(new Committed(1, Outcome.getDefaultInstance()));
  }
}

package dev.trivet.api.backup;

import dev.trivet.api.accesskeys.PortableKeys;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.standby.GetStandbyRequest;
import dev.trivet.proto.standby.Promotion;
import dev.trivet.proto.standby.StandbyGrpc;
import dev.trivet.proto.standby.StandbyResult;
import dev.trivet.proto.standby.StandbyStatus;
import dev.trivet.proto.standby.StandbyStatus.Phase;
import dev.trivet.proto.standby.StandbyStep;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.backup.CounterBump;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.locks.LockSupport;

/** Trivet's service Standby. Methods block. */
public final class StandbyService extends StandbyGrpc.StandbyImplBase {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final int PROMOTION_POLLS = 50;

  private final CommandLog log;
  private final Store store;
  private final SpaceMonitor space;
  private final PortableKeys accessKeys;
  private final InstantSource clock;

  public StandbyService(
      CommandLog log,
      Store store,
      SpaceMonitor space,
      PortableKeys accessKeys,
      InstantSource clock) {
    this.log = log;
    this.store = store;
    this.space = space;
    this.accessKeys = accessKeys;
    this.clock = clock;
  }

  @Override
  public void getStatus(GetStandbyRequest request, StreamObserver<StandbyStatus> observer) {
    Calls.answer(
        observer,
        () -> {
          Calls.awaitBarrier(log.readBarrier());
          try (ReadView view = store.view()) {
            return StandbyState.status(view, clock.millis());
          }
        });
  }

  @Override
  public void update(StandbyStep request, StreamObserver<StandbyResult> observer) {
    Calls.answer(
        observer,
        () -> {
          if (request.hasPromote()) {
            throw ErrorCode.INVALID_ARGUMENT.exception("a standby is promoted by the call Promote");
          }
          if (request.hasChunk() && space.isAtHardLimit()) {
            throw space.noSpace();
          }
          StandbyStep.Builder step = request.toBuilder();
          if (request.getChunk().getSection().getKind() == Section.Kind.CLUSTER) {
            step.getChunkBuilder().setRows(accessKeys.restored(request.getChunk().getRows()));
          }
          if (request.hasReport()) {
            // The verdict compares it with a wall clock.
            step.getReportBuilder().setReportedMillis(clock.millis());
          }
          return propose(step);
        });
  }

  @Override
  public void promote(Promotion request, StreamObserver<StandbyStatus> observer) {
    Calls.answer(
        observer,
        () -> {
          Promotion.Builder promotion = request.toBuilder();
          try (ReadView view = store.view()) {
            promotion.setRevisionBump(CounterBump.countFor(view, request.getRevisionBump()));
          }
          for (int poll = 0; poll < PROMOTION_POLLS; poll++) {
            StandbyStatus status =
                propose(StandbyStep.newBuilder().setPromote(promotion)).getStatus();
            if (status.getPhase() == Phase.PROMOTED) {
              return status;
            }
            LockSupport.parkNanos(POLL.toNanos());
          }
          throw ErrorCode.RESTORING.exception(
              "the standby is still applying a backup that it has received; promote it afterwards"
                  + (space.isAtHardLimit() ? ". That pauses while a member's disk is full" : ""));
        });
  }

  private StandbyResult propose(StandbyStep.Builder step) {
    return Calls.accepted(Calls.await(log.propose(Command.newBuilder().setStandby(step).build())))
        .getStandby();
  }
}

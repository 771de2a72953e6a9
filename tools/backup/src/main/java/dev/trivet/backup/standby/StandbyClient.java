package dev.trivet.backup.standby;

import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.client.TrivetClient;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.standby.FollowerReport;
import dev.trivet.proto.standby.GetStandbyRequest;
import dev.trivet.proto.standby.Promotion;
import dev.trivet.proto.standby.StandbyGrpc;
import dev.trivet.proto.standby.StandbyResult;
import dev.trivet.proto.standby.StandbyStatus;
import dev.trivet.proto.standby.StandbyStatus.Phase;
import dev.trivet.proto.standby.StandbyStep;
import java.time.Duration;
import java.util.Set;

/** The calls of the Standby service, with retries. Thread-safe. */
public final class StandbyClient {
  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);
  private static final Duration POLL = Duration.ofMillis(200);

  private final TrivetClient client;

  public StandbyClient(TrivetClient client) {
    this.client = client;
  }

  public StandbyStatus status() {
    return BackupCalls.retrying(() -> stub().getStatus(GetStandbyRequest.getDefaultInstance()));
  }

  public void report(FollowerReport report) {
    var _ = send(StandbyStep.newBuilder().setReport(report));
  }

  /** Waits for an update that the standby has completely received, and gives up any other. */
  public StandbyStatus promote(Promotion promotion) {
    var _ = awaitEndOf(Set.of(Phase.COMPARING, Phase.MERGING));
    return BackupCalls.retrying(() -> stub().promote(promotion));
  }

  StandbyResult send(StandbyStep.Builder step) {
    StandbyStep request = step.build();
    return BackupCalls.retrying(() -> stub().update(request));
  }

  /** The leader works these phases off, and the call for the status fails if there is none. */
  StandbyStatus awaitEndOf(Set<Phase> phases) {
    StandbyStatus status = status();
    while (phases.contains(status.getPhase())) {
      Workers.sleep(POLL);
      status = status();
    }
    return status;
  }

  private StandbyGrpc.StandbyBlockingStub stub() {
    return StandbyGrpc.newBlockingStub(client.channel()).withDeadlineAfter(CALL_LIMIT);
  }
}

package dev.trivet.node.generation;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyEvents;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.recovery.GenerationReport;
import dev.trivet.proto.recovery.GenerationsGrpc;
import dev.trivet.replicate.CommandLog;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges reports with all members every few seconds, and begins a new generation when the term
 * or the applied index has changed.
 *
 * <p>A new generation needs the consent of a majority of the voters first. Otherwise an older copy
 * that runs alone would count up to the generation that the others have seen.
 *
 * <p>Owns the duty {@code generations}. If it fails, the generation stays, which is always safe.
 */
public final class GenerationExchange extends GenerationsGrpc.GenerationsImplBase
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GenerationExchange.class);
  private static final Duration ROUND = Duration.ofSeconds(3);
  private static final long RESPONSE_SECONDS = 2;

  private final Generations generations;
  private final PeerNetwork peers;
  private final CommandLog log;
  private final Duty duty =
      Duty.named("generations", Schedule.every(ROUND).startingAtOnce())
          .logging(DutyEvents.failingAs(getMarker("GenerationExchange.round-failed")))
          .running(this::round);

  private record Progress(long term, long appliedIndex) {}

  /** When the current generation began. Confined to the thread. */
  private @Nullable Progress counted;

  public GenerationExchange(Generations generations, PeerNetwork peers, CommandLog log) {
    this.generations = generations;
    this.peers = peers;
    this.log = log;
  }

  public void start(DutyRunner runner) {
    runner.start(duty);
  }

  @Override
  public void exchange(GenerationReport request, StreamObserver<GenerationReport> observer) {
    var _ = generations.receive(request);
    observer.onNext(generations.report(request.getSender()));
    observer.onCompleted();
  }

  void round() throws IOException, InterruptedException {
    Progress now = new Progress(log.leadership().term(), log.appliedIndex());
    boolean advances = exchangeWithAll() && !now.equals(counted);
    generations.save(advances);
    if (advances) {
      counted = now;
      var _ = exchangeWithAll();
    }
  }

  /** Returns whether there are other members, and a majority of the voters has no objection. */
  private boolean exchangeWithAll() throws InterruptedException {
    Map<Member, Future<GenerationReport>> calls = new HashMap<>();
    for (Member member : peers.others()) {
      calls.put(
          member,
          GenerationsGrpc.newFutureStub(peers.channel(member))
              .withDeadlineAfter(RESPONSE_SECONDS, TimeUnit.SECONDS)
              .exchange(generations.report(member.incarnation())));
    }
    int margin = peers.isSelfVoter() ? 1 : 0;
    for (Map.Entry<Member, Future<GenerationReport>> call : calls.entrySet()) {
      boolean consents = consents(call.getKey(), call.getValue());
      if (call.getKey().role() == Member.Role.VOTER) {
        margin += consents ? 1 : -1;
      }
    }
    return !calls.isEmpty() && margin > 0;
  }

  private boolean consents(Member member, Future<GenerationReport> response)
      throws InterruptedException {
    try {
      GenerationReport report = response.get();
      return generations.receive(report) && report.getSender().equals(member.incarnation());
    } catch (ExecutionException e) {
      LOG.debug("{} reported no generation", member.name(), e);
      return false;
    }
  }

  /** Waits for the duty, which must not write once the data directory is unlocked. */
  @Override
  public void close() {
    duty.close();
    var _ = duty.awaitEnd(Duration.ofSeconds(5));
    try {
      generations.save(false);
    } catch (IOException e) {
      LOG.debug("failed to save generations", e);
    }
  }
}

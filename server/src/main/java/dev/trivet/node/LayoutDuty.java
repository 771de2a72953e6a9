package dev.trivet.node;

import com.google.protobuf.TextFormat;
import dev.trivet.api.admin.MemberReports;
import dev.trivet.duties.Duty;
import dev.trivet.duties.Failures;
import dev.trivet.duties.Schedule;
import dev.trivet.layout.Coordinator;
import dev.trivet.layout.MemberView;
import dev.trivet.layout.SizeCache;
import dev.trivet.layout.VoterChange;
import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Leadership;
import dev.trivet.replicate.Membership;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.layout.Layout;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On the leader of a cluster with a layout, observes the members once a second and carries out what
 * {@link Coordinator} and {@link VoterChange} decide.
 */
final class LayoutDuty {
  private static final Logger LOG = LoggerFactory.getLogger(LayoutDuty.class);
  private static final Duration ROUND = Duration.ofSeconds(1);
  private static final Duration FENCE_GRACE =
      Duration.ofMillis(Long.getLong("trivet.layout.fenceGraceMillis", 10_000));
  private static final long PROPOSAL_SECONDS = 10;
  private static final int COMMANDS_PER_ROUND = 8;

  /**
   * An attempt to change the voters may close all journals, so a failed one is not repeated at
   * once.
   */
  private static final long VOTER_BACKOFF_SECONDS = 3;

  private final CommandLog log;
  private final Membership membership;
  private final Store store;
  private final MemberReports reports;
  private final SizeCache sizes;
  private final Duty duty = Duty.named("layout", Schedule.every(ROUND)).running(this::round);

  // Confined to the duty's thread.
  private long term;
  private Coordinator coordinator = new Coordinator(FENCE_GRACE);
  private @Nullable Layout cached;
  private CompletableFuture<Void> voterChange = CompletableFuture.completedFuture(null);

  LayoutDuty(CommandLog log, Membership membership, Store store, MemberReports reports) {
    this.log = log;
    this.membership = membership;
    this.store = store;
    this.reports = reports;
    this.sizes = new SizeCache(store, System::nanoTime);
  }

  Duty duty() {
    return duty;
  }

  private void round() throws InterruptedException, ExecutionException, TimeoutException {
    Leadership leadership = log.leadership();
    if (!leadership.isSelf() || leadership.leader() == null) {
      return;
    }
    long healAfterMillis;
    try (ReadView view = store.view()) {
      if (!Layout.exists(view)) {
        return;
      }
      healAfterMillis = Counter.HEAL_AFTER_MILLIS.in(view);
    }
    if (leadership.term() != term) {
      term = leadership.term();
      coordinator = new Coordinator(FENCE_GRACE);
    }
    // Read first, so that the views show the change's result.
    boolean mayChangeVoters = voterChange.isDone();
    List<MemberView> views = reports.views(membership.members());
    changeLayout(
        new Coordinator.Observation(
            views, sizes, healAfterMillis, TimeUnit.NANOSECONDS.toMillis(System.nanoTime())));
    VoterChange change = VoterChange.next(layout(), views, leadership.leader().name());
    if (change != null && mayChangeVoters && isStillLeader()) {
      voterChange = begin(change);
    }
  }

  private boolean isStillLeader() {
    Leadership now = log.leadership();
    return now.isSelf() && now.term() == term;
  }

  private Layout layout() {
    try (ReadView view = store.view()) {
      cached = Objects.requireNonNull(Layout.in(view, cached));
      return cached;
    }
  }

  private long fenceLimit() {
    try (ReadView view = store.view()) {
      return Journals.fenceLimit(view);
    }
  }

  private void changeLayout(Coordinator.Observation seen)
      throws InterruptedException, ExecutionException, TimeoutException {
    for (int i = 0; i < COMMANDS_PER_ROUND && isStillLeader(); i++) {
      LayoutCommand command = coordinator.next(layout(), seen, fenceLimit());
      if (command == null) {
        return;
      }
      Outcome outcome =
          log.propose(Command.newBuilder().setLayout(command).build())
              .get(PROPOSAL_SECONDS, TimeUnit.SECONDS)
              .outcome();
      if (outcome.hasRefusal()) {
        LOG.info("a layout change was rejected: {}", outcome.getRefusal().getMessage());
        return;
      }
      LOG.info("layout: {}", describe(command));
    }
  }

  private static String describe(LayoutCommand command) {
    return switch (command.getKindCase()) {
      case BEGIN_MOVES -> "began " + command.getBeginMoves().getMovesCount() + " moves";
      case CANCEL_MOVES -> "cancelled " + command.getCancelMoves().getMovesCount() + " moves";
      case SETTLE -> "no move is running";
      default -> TextFormat.printer().emittingSingleLine(true).printToString(command).strip();
    };
  }

  /** Does not wait, because a blocked journal delays the change and must not delay the moves. */
  private CompletableFuture<Void> begin(VoterChange change) {
    CompletableFuture<Void> result =
        switch (change.kind()) {
          case PROMOTE -> membership.promote(change.name());
          case DEMOTE -> membership.demote(change.name());
          case TRANSFER_LEADERSHIP -> membership.transferLeadership(change.name());
        };
    return result
        .thenRun(() -> LOG.info("voters: {} {}", change.kind(), change.name()))
        .exceptionallyCompose(failure -> {
          Failures.escalateError(failure);
          LOG.info(
              "voters: {} {} failed and will be retried: {}",
              change.kind(),
              change.name(),
              failure.getMessage());
          return CompletableFuture.runAsync(
              () -> {}, CompletableFuture.delayedExecutor(VOTER_BACKOFF_SECONDS, TimeUnit.SECONDS));
        });
  }
}

package dev.trivet.api.volumes;

import com.google.protobuf.ByteString;
import dev.trivet.api.edge.Calls;
import dev.trivet.filelocks.LockDecisions;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sessions.Acknowledgement;
import dev.trivet.proto.sessions.AcknowledgementResponse;
import dev.trivet.proto.sessions.LocksDecision;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.proto.sessions.LocksResponse;
import dev.trivet.proto.sessions.MountSessionsGrpc;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.state.volumes.SharedRead;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.store.ReadView;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The requests of shared mounts that need no log entry: locks in the leader's memory, and
 * acknowledgements. Its methods read the store, but wait for nothing else.
 */
public final class MountSessionsService extends MountSessionsGrpc.MountSessionsImplBase {
  private final MountFeeds feeds;
  private final LockDecisions leader;

  public MountSessionsService(SharedMountsService mounts, LockDecisions leader) {
    this.feeds = mounts.feeds();
    this.leader = leader;
  }

  @Override
  public void acknowledge(
      Acknowledgement request, StreamObserver<AcknowledgementResponse> observer) {
    Calls.answer(
        observer,
        withSession(request.getSessionId(), /* updates= */ false),
        session -> {
          feeds.acknowledge(session, request.getPosition(), request.getPartlySeen());
          return AcknowledgementResponse.getDefaultInstance();
        });
  }

  @Override
  public void requestLocks(LocksRequest request, StreamObserver<LocksResponse> observer) {
    Executor aside = Context.current().fixedContextExecutor(Thread::startVirtualThread);
    Calls.answer(
        observer,
        withSession(request.getSessionId(), /* updates= */ true)
            .thenCompose(session ->
                then(leader.decide(request), aside, each -> follow(session, request, each))),
        Function.identity());
  }

  /** A node that lacks the session may be behind, and its rejection would fence the mount. */
  private CompletableFuture<SessionRecord> withSession(long id, boolean updates) {
    Supplier<SessionRecord> read =
        () -> {
          try (ReadView view = feeds.store.view()) {
            return updates ? feeds.updatingSession(view, id) : feeds.session(view, id);
          }
        };
    try {
      return CompletableFuture.completedFuture(read.get());
    } catch (RuntimeException _) {
      Executor aside = Context.current().fixedContextExecutor(Thread::startVirtualThread);
      return then(
          feeds.log.readBarrier(), aside, _ -> CompletableFuture.completedFuture(read.get()));
    }
  }

  /** Continues on this thread if it can. The thread that completes a future must not read rows. */
  private static <T, R> CompletableFuture<R> then(
      CompletableFuture<T> first, Executor aside, Function<T, CompletableFuture<R>> next) {
    return first.isDone() ? first.thenCompose(next) : first.thenComposeAsync(next, aside);
  }

  private CompletableFuture<LocksResponse> follow(
      SessionRecord session, LocksRequest request, LocksDecision decision) {
    if (decision.getIsQueued()) {
      var _ =
          leader
              .awaitTurn(request)
              .thenAccept(turn -> {
                if (turn.getHasCome()) {
                  feeds.startTurn(session);
                }
              });
    }
    return decision.hasRemedy()
        ? commitRemedy(decision)
        : CompletableFuture.completedFuture(withChanges(session, request, decision.getResponse()));
  }

  /** The mount asks again if a holder has gone, because that could have been its only obstacle. */
  private CompletableFuture<LocksResponse> commitRemedy(LocksDecision decision) {
    MountUpdate remedy = decision.getRemedy();
    Executor aside = Context.current().fixedContextExecutor(Thread::startVirtualThread);
    return then(
        feeds.log.propose(Command.newBuilder().setUpdateMount(remedy).build()),
        aside,
        committed -> {
          var _ = Calls.accepted(committed);
          return then(
              feeds.log.readBarrier(),
              aside,
              _ ->
                  CompletableFuture.completedFuture(
                      hasEnded(remedy.getLockHoldersList())
                          ? LocksResponse.newBuilder().setStatus(LocksResponse.Status.STALE).build()
                          : decision.getResponse()));
        });
  }

  private boolean hasEnded(List<Long> sessions) {
    try (ReadView view = feeds.store.view()) {
      return sessions.stream().anyMatch(id -> VolumeQueries.session(view, id) == null);
    }
  }

  /** A lock's new holder needs the earlier changes, and is likely to read the file. */
  private LocksResponse withChanges(
      SessionRecord session, LocksRequest request, LocksResponse response) {
    LockUpdate update = request.getUpdate();
    if (response.getStatus() != LocksResponse.Status.DECIDED
        || response.getResult().hasConflict()
        || update.getIsTest()
        || update.getRangesCount() == 0
        || (request.getAfter() >= response.getResult().getPosition()
            && !request.getWantsContent())) {
      return response;
    }
    try (ReadView view = feeds.store.view()) {
      var _ = VolumeQueries.requireSession(view, session.getSessionId());
      VolumeMounts mounts = ChangeFeeds.mounts(view, session.getVolumeId());
      LocksResponse.Builder completed =
          response.toBuilder()
              .setFeed(feeds.feedWithAttributes(view, session, mounts, request.getAfter()));
      boolean isChanged =
          completed.getFeed().getChangesList().stream()
              .anyMatch(change -> change.getInodesList().contains(update.getInode()));
      ByteString content =
          request.getWantsContent() || isChanged
              ? new SharedRead(view, session, mounts).inlineContent(update.getInode())
              : null;
      return (content == null ? completed : completed.setContent(content)).build();
    }
  }
}

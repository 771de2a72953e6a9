package dev.trivet.api.scrub;

import dev.trivet.api.admin.MemberReports;
import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.peer.Member;
import dev.trivet.proto.erasure.ErasureCommand;
import dev.trivet.proto.erasure.ErasureGrpc;
import dev.trivet.proto.erasure.ErasureRecord;
import dev.trivet.proto.erasure.ErasureStatus;
import dev.trivet.proto.erasure.ErasureStatus.Phase;
import dev.trivet.proto.erasure.GetErasureRequest;
import dev.trivet.proto.erasure.StartErasureRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.peer.ObserveNodeResponse;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Membership;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.Erasures;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.ObjectQueries.Garbage;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;

/** Trivet's service Erasure. Methods block. */
public final class ErasureService extends ErasureGrpc.ErasureImplBase {
  private static final int PAGE = 500;

  private final CommandLog log;
  private final Store store;
  private final ExtentStorage extents;
  private final Membership membership;
  private final MemberReports reports;

  public ErasureService(
      CommandLog log,
      Store store,
      ExtentStorage extents,
      Membership membership,
      MemberReports reports) {
    this.membership = membership;
    this.reports = reports;
    this.log = log;
    this.store = store;
    this.extents = extents;
  }

  @Override
  public void startErasure(StartErasureRequest request, StreamObserver<ErasureStatus> observer) {
    Calls.answer(
        observer,
        () -> {
          Command command =
              Command.newBuilder()
                  .setErasure(ErasureCommand.newBuilder().setStart(request))
                  .build();
          var _ = Calls.accepted(Calls.await(log.propose(command)));
          return status();
        });
  }

  @Override
  public void getErasure(GetErasureRequest request, StreamObserver<ErasureStatus> observer) {
    Calls.answer(observer, this::status);
  }

  private ErasureStatus status() {
    Calls.awaitBarrier(log.readBarrier());
    ErasureRecord last;
    try (ReadView view = store.view()) {
      last = Erasures.last(view);
    }
    Phase phase =
        last.getNumber() == 0
            ? Phase.NEVER_STARTED
            : Erasures.isRewriting(last) ? Phase.REWRITING : unlinking(last.getRewrittenMillis());
    if (phase == Phase.FINISHED || phase == Phase.WAITING_FOR_MEMBER) {
      phase = purging(last.getNumber(), phase);
    }
    return ErasureStatus.newBuilder().setPhase(phase).setLast(last).build();
  }

  /** Asks the members whether they have purged their other files since an erasure. */
  private Phase purging(long number, Phase otherwise) {
    List<Member> members = membership.members();
    Map<Long, ObserveNodeResponse> responses = reports.of(members);
    Phase phase = responses.size() < members.size() ? Phase.WAITING_FOR_MEMBER : otherwise;
    for (ObserveNodeResponse response : responses.values()) {
      if (response.getErasureWithoutRoom() == number) {
        phase = Phase.WAITING_FOR_SPACE;
      } else if (response.getPurgedErasure() < number) {
        return Phase.PURGING;
      }
    }
    return phase;
  }

  /** Asks the members whether they still store any garbage from up to a log time. */
  private Phase unlinking(long untilMillis) {
    Phase phase = Phase.FINISHED;
    Garbage last = new Garbage(new ExtentId(0, 0), 0);
    while (true) {
      List<Garbage> page;
      long heldSinceMillis;
      try (ReadView view = store.view()) {
        page = ObjectQueries.garbage(view, last, untilMillis + 1, PAGE);
        heldSinceMillis = BackupRuns.heldSinceMillis(view);
      }
      try {
        if (extents.isAnyStored(page.stream().map(Garbage::id).toList())) {
          return heldSinceMillis <= untilMillis ? Phase.WAITING_FOR_BACKUP : Phase.UNLINKING;
        }
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.UNREACHABLE) {
          throw e;
        }
        phase = Phase.WAITING_FOR_MEMBER;
      }
      if (page.size() < PAGE) {
        return phase;
      }
      last = page.getLast();
    }
  }
}

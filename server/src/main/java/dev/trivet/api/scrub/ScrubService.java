package dev.trivet.api.scrub;

import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.scrub.AffectedData;
import dev.trivet.proto.scrub.GetScrubRequest;
import dev.trivet.proto.scrub.NodeScrubGrpc;
import dev.trivet.proto.scrub.ScrubGrpc;
import dev.trivet.proto.scrub.ScrubReport;
import dev.trivet.proto.scrub.ScrubStatus;
import dev.trivet.proto.scrub.StartScrubRequest;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The client service Scrub: asks all members, and combines their reports. Methods block. */
public final class ScrubService extends ScrubGrpc.ScrubImplBase {
  private static final long RESPONSE_SECONDS = 3;

  private final LocalScrub local;
  private final PeerNetwork peers;
  private final Supplier<List<String>> absentHolders;
  private final Predicate<String> isReplaced;
  private final BooleanSupplier hidesNames;

  /**
   * @param absentHolders the names that have partitions but are not members, so that nobody checks
   *     their share
   * @param isReplaced whether others have taken over a member's data, so that it need not respond
   * @param hidesNames whether the current caller must not learn the names of files and blobs
   */
  public ScrubService(
      LocalScrub local,
      PeerNetwork peers,
      Supplier<List<String>> absentHolders,
      Predicate<String> isReplaced,
      BooleanSupplier hidesNames) {
    this.hidesNames = hidesNames;
    this.isReplaced = isReplaced;
    this.absentHolders = absentHolders;
    this.local = local;
    this.peers = peers;
  }

  @Override
  public void startScrub(StartScrubRequest request, StreamObserver<ScrubStatus> observer) {
    Calls.answer(observer, () -> collect(local.start(request), node -> node.startScrub(request)));
  }

  @Override
  public void getScrub(GetScrubRequest request, StreamObserver<ScrubStatus> observer) {
    Calls.answer(
        observer,
        () -> {
          ScrubStatus status = collect(local.report(), node -> node.getScrub(request));
          return hidesNames.getAsBoolean() ? withoutNames(status) : status;
        });
  }

  static ScrubStatus withoutNames(ScrubStatus status) {
    ScrubStatus.Builder hidden = status.toBuilder();
    hidden.getAffectedBuilderList().forEach(data -> data.setName("(only root sees its name)"));
    hidden.getMembersBuilderList().forEach(ScrubReport.Builder::clearProblems);
    return hidden.build();
  }

  private ScrubStatus collect(
      ScrubReport own, Function<NodeScrubGrpc.NodeScrubFutureStub, Future<ScrubReport>> call) {
    Map<Member, Future<ScrubReport>> calls = new HashMap<>();
    for (Member member : peers.others()) {
      calls.put(
          member,
          call.apply(
              NodeScrubGrpc.newFutureStub(peers.channel(member))
                  .withDeadlineAfter(RESPONSE_SECONDS, TimeUnit.SECONDS)));
    }
    List<ScrubReport> reports = new ArrayList<>();
    reports.add(own.toBuilder().setMember(peers.self().name()).build());
    calls.forEach(
        (member, response) -> reports.add(reportOf(response).setMember(member.name()).build()));
    reports.removeIf(report ->
        report.getState() == ScrubReport.State.UNREACHABLE && isReplaced.test(report.getMember()));
    for (String name : absentHolders.get()) {
      reports.add(
          ScrubReport.newBuilder()
              .setMember(name)
              .setState(ScrubReport.State.UNREACHABLE)
              .setError("it has partitions, but is not a member")
              .build());
    }
    reports.sort(Comparator.comparing(ScrubReport::getMember));
    return combine(reports);
  }

  private static ScrubReport.Builder reportOf(Future<ScrubReport> response) {
    try {
      return response.get().toBuilder();
    } catch (ExecutionException _) {
      return ScrubReport.newBuilder()
          .setState(ScrubReport.State.UNREACHABLE)
          .setError("it does not respond");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
  }

  static ScrubStatus combine(List<ScrubReport> reports) {
    ScrubStatus.Builder status = ScrubStatus.newBuilder().setVerdict(verdict(reports));
    Map<AffectedData, AffectedData> affected = new LinkedHashMap<>();
    for (ScrubReport report : reports) {
      status.addMembers(report.toBuilder().clearAffected());
      for (AffectedData data : report.getAffectedList()) {
        affected.merge(
            data.toBuilder().clearIsLost().build(),
            data,
            (one, other) -> one.getIsLost() ? one : other);
      }
    }
    return status.addAllAffected(affected.values()).build();
  }

  private static ScrubStatus.Verdict verdict(List<ScrubReport> reports) {
    if (reports.stream().anyMatch(each -> each.getState() == ScrubReport.State.RUNNING)) {
      return ScrubStatus.Verdict.RUNNING;
    }
    if (reports.stream().anyMatch(each -> each.getLostExtents() + each.getProblemCount() > 0)) {
      return ScrubStatus.Verdict.DAMAGED;
    }
    if (reports.stream().anyMatch(each -> each.getMissingExtents() > 0)) {
      return ScrubStatus.Verdict.DEGRADED;
    }
    if (reports.stream().allMatch(each -> each.getState() == ScrubReport.State.FINISHED)) {
      return ScrubStatus.Verdict.CLEAN;
    }
    return reports.stream().allMatch(each -> each.getState() == ScrubReport.State.NEVER_RUN)
        ? ScrubStatus.Verdict.NEVER_RUN
        : ScrubStatus.Verdict.INCOMPLETE;
  }
}

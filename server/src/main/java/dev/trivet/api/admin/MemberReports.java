package dev.trivet.api.admin;

import dev.trivet.extents.DiskSpace;
import dev.trivet.layout.MemberView;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.NodesGrpc;
import dev.trivet.proto.peer.ObserveNodeRequest;
import dev.trivet.proto.peer.ObserveNodeResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks members for their status, all at once, each with a second to respond. Thread-safe. */
public final class MemberReports {
  private static final Logger LOG = LoggerFactory.getLogger(MemberReports.class);
  private static final long OBSERVE_SECONDS = 1;

  private final PeerNetwork peers;
  private final Member self;
  private final NodeReportService own;

  public MemberReports(PeerNetwork peers, Member self, NodeReportService own) {
    this.peers = peers;
    this.self = self;
    this.own = own;
  }

  /** What the layout's decisions need to know of these members. Blocks. */
  public List<MemberView> views(List<Member> members) {
    return views(members, of(members));
  }

  static List<MemberView> views(List<Member> members, Map<Long, ObserveNodeResponse> reports) {
    return members.stream()
        .map(member ->
            new MemberView(
                member.name(),
                member.id(),
                member.role() == Member.Role.VOTER,
                forLayout(reports.get(member.id()))))
        .toList();
  }

  /** A member that cannot measure its disk counts as unreachable. */
  private static MemberView.@Nullable Report forLayout(@Nullable ObserveNodeResponse report) {
    if (report == null || report.getDiskTotalBytes() == 0) {
      return null;
    }
    long total = report.getDiskTotalBytes();
    long reserve = report.getDiskReserveBytes();
    return new MemberView.Report(
        Math.max(0, new DiskSpace.Usage(total, total, reserve).aboveSoftLimit()),
        Math.max(
            0, new DiskSpace.Usage(total, report.getDiskFreeBytes(), reserve).aboveSoftLimit()),
        report.getOldestUploadEpoch(),
        report.getAppliedIndex(),
        report.getMoveError());
  }

  /** By member id; members that do not respond in time are left out. Blocks. */
  public Map<Long, ObserveNodeResponse> of(List<Member> members) {
    Map<Long, ObserveNodeResponse> reports = new HashMap<>();
    Map<Long, Future<ObserveNodeResponse>> calls = new HashMap<>();
    for (Member member : members) {
      if (member.id() == self.id()) {
        reports.put(member.id(), own.report());
      } else {
        calls.put(
            member.id(),
            NodesGrpc.newFutureStub(peers.channel(member))
                .withDeadlineAfter(OBSERVE_SECONDS, TimeUnit.SECONDS)
                .observe(ObserveNodeRequest.getDefaultInstance()));
      }
    }
    calls.forEach((id, call) -> {
      try {
        reports.put(id, call.get());
      } catch (ExecutionException e) {
        LOG.debug("a member did not respond", e);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    });
    return reports;
  }
}

package dev.trivet.api.admin;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.Statuses;
import dev.trivet.api.health.ClusterVerdict;
import dev.trivet.api.health.DrillFindings;
import dev.trivet.api.health.LeftOutOfBackups;
import dev.trivet.api.health.StateFindings;
import dev.trivet.api.health.Viewer;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.common.ServedLevel;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.layout.LayoutProgress;
import dev.trivet.layout.SizeCache;
import dev.trivet.peer.Member;
import dev.trivet.proto.api.AddMemberRequest;
import dev.trivet.proto.api.AddStorageMemberRequest;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.CloseJournalRequest;
import dev.trivet.proto.api.CloseJournalResponse;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.DrainMemberRequest;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.api.MembersResponse;
import dev.trivet.proto.api.PromoteMemberRequest;
import dev.trivet.proto.api.RemoveMemberRequest;
import dev.trivet.proto.api.RestoreRequest;
import dev.trivet.proto.api.RestoreResponse;
import dev.trivet.proto.api.TransferLeaderRequest;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Verdict;
import dev.trivet.proto.layout.LayoutStatus;
import dev.trivet.proto.layout.SetZone;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.PlaceRecord;
import dev.trivet.proto.peer.ObserveNodeResponse;
import dev.trivet.proto.snapshot.SnapshotPart;
import dev.trivet.proto.standby.StandbyStatus;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Leadership;
import dev.trivet.replicate.Membership;
import dev.trivet.state.alarms.SpaceAlarms;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.backup.CounterBump;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.members.MemberReservations;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.state.volumes.Trash;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Trivet's Admin service.
 *
 * <p>It requests the status of other nodes in parallel, with a timeout of one second.
 */
public final class AdminService extends AdminGrpc.AdminImplBase {

  /** A change is committed by the old and by the new majority. */
  private static final Duration CHANGE_LIMIT = Duration.ofSeconds(30);

  private final CommandLog log;
  private final Membership membership;
  private final Store store;
  private final ExtentStorage extents;
  private final MemberReports reports;
  private final SpaceMonitor space;
  private final CopyGuard copies;
  private final BlockedJournals journals;
  private final StorageMembers storage;
  private final LayoutProgress progress;
  private final About about;
  private final AuthInterceptor authInterceptor;
  private volatile ToLongFunction<Rows> unusableAccessKeys = _ -> 0;

  /**
   * This node's description of itself.
   *
   * @param clusterId 16 hexadecimal digits
   */
  public record About(String clusterId, Member self, String version, InstantSource clock) {}

  public AdminService(
      CommandLog log,
      Membership membership,
      Store store,
      ExtentStorage extents,
      MemberReports reports,
      SpaceMonitor space,
      CopyGuard copies,
      About about,
      AuthInterceptor authInterceptor) {
    this.authInterceptor = authInterceptor;
    this.log = log;
    this.membership = membership;
    this.store = store;
    this.extents = extents;
    this.reports = reports;
    this.space = space;
    this.copies = copies;
    this.journals = new BlockedJournals(log, store);
    this.storage = new StorageMembers(log, membership, store, reports, copies);
    this.progress = new LayoutProgress(new SizeCache(store, System::nanoTime)::in);
    this.about = about;
  }

  @Override
  public void status(ClusterStatusRequest request, StreamObserver<ClusterStatusResponse> observer) {
    Calls.answer(observer, this::currentStatus);
  }

  /**
   * Needs no quorum and no permission, but names only volumes that the caller may read. Blocks for
   * up to a second.
   */
  public ClusterStatusResponse currentStatus() {
    return statusFor(this::caller, _ -> true);
  }

  /**
   * The same with all names, for the webhooks, which only root can set. A message that arrives
   * cannot say that alerts reach nobody.
   */
  public ClusterStatusResponse statusForRoot() {
    return statusFor(_ -> Viewer.ROOT, each -> each.getKind() != Finding.Kind.ALERTS_UNDELIVERED);
  }

  /** Lets the verdict count the access keys that this node cannot use. */
  public void checkAccessKeys(ToLongFunction<Rows> countUnusable) {
    unusableAccessKeys = countUnusable;
  }

  private ClusterStatusResponse statusFor(
      Function<Rows, Viewer> viewers, Predicate<Finding> isShown) {
    space.refresh();
    List<Member> configured = membership.members();
    Map<Long, ObserveNodeResponse> responses = reports.of(configured);
    List<MemberStatus> members = members(configured, responses);
    Leadership leadership = log.leadership();
    Member leader = leadership.leader();
    // Applied first: it must not be seen ahead of what is committed.
    long applied = Math.max(0, log.appliedIndex());
    ClusterStatusResponse.Builder status = ClusterStatusResponse.newBuilder();
    ClusterVerdict.Alarms alarms;
    List<String> blocked;
    List<Finding> others;
    Optional<String> leftOut;
    List<String> drills;
    ClusterSpace.Builder disks = space.space().toBuilder();
    try (ReadView view = store.view()) {
      alarms =
          new ClusterVerdict.Alarms(
              Counter.SPACE_ALARMS.in(view) > 0, Counter.CORRUPT_ALARMS.in(view) > 0);
      Viewer viewer = viewers.apply(view);
      blocked = journals.volumes(view).stream().map(viewer::nameOf).toList();
      others =
          StateFindings.of(
              view, viewer, unusableAccessKeys.applyAsLong(view), about.clock().millis());
      leftOut = LeftOutOfBackups.describe(view, viewer);
      drills = DrillFindings.passed(view, viewer, about.clock().millis());
      disks.setTrash(
          Trash.summary(
              Trash.volumes(view).stream()
                  .filter(each -> viewer.isRoot() || !viewer.nameOf(each).isEmpty())
                  .toList()));
      LayoutStatus layout = progress.status(view, MemberReports.views(configured, responses));
      if (layout != null) {
        status.setLayout(layout);
      }
      StandbyStatus standby = StandbyState.status(view, about.clock().millis());
      if (standby.getPhase() != StandbyStatus.Phase.NONE) {
        status.setStandby(standby);
      }
      BackupStatus backup = BackupRuns.status(view);
      if (!backup.equals(BackupStatus.getDefaultInstance())) {
        status.setBackup(backup);
      }
    }
    status
        .setClusterId(about.clusterId())
        .setAnsweringMember(about.self().name())
        .setLeader(leader == null ? "" : leader.name())
        .setTerm(leadership.term())
        .setAppliedIndex(applied)
        .setCommittedIndex(Math.max(applied, log.committedIndex()))
        .setRevision(revision())
        .setMissingExtents(extents.missingCount())
        .setClockMillis(about.clock().millis())
        .setVersion(about.version())
        .setFeatureLevel(featureLevel())
        .setSpace(disks)
        .addAllMembers(members);
    Verdict.Builder verdict =
        ClusterVerdict.of(status.build(), alarms, blocked, others.stream().filter(isShown).toList())
            .toBuilder();
    leftOut.filter(_ -> verdict.getHasQuorum()).ifPresent(verdict::addDetails);
    if (verdict.getHasQuorum()) {
      verdict.addAllDetails(drills);
    }
    return status.setVerdict(verdict).build();
  }

  private Viewer caller(Rows rows) {
    try {
      Caller caller = authInterceptor.caller();
      return caller.seesAllStatus(rows)
          ? Viewer.ROOT
          : new Viewer(/* isRoot= */ false, caller.storage(rows));
    } catch (TrivetException _) {
      return Viewer.ANONYMOUS;
    }
  }

  @Override
  public void closeJournal(
      CloseJournalRequest request, StreamObserver<CloseJournalResponse> observer) {
    Calls.answer(observer, () -> journals.close(request));
  }

  @Override
  public void addMember(AddMemberRequest request, StreamObserver<MembersResponse> observer) {
    change(
        observer,
        Membership.LONGEST_CHANGE,
        () -> copies.checkDeparture(request.getName(), request.getForce()),
        () -> membership.add(request.getName()));
  }

  @Override
  public void addStorageMember(
      AddStorageMemberRequest request, StreamObserver<MembersResponse> observer) {
    Calls.answer(observer, () -> response(storage.add(request)));
  }

  @Override
  public void drainMember(DrainMemberRequest request, StreamObserver<MembersResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          storage.drain(request.getName());
          return response(List.of());
        });
  }

  @Override
  public void setZone(SetZone request, StreamObserver<MembersResponse> observer) {
    Calls.answer(observer, () -> response(storage.setZone(request)));
  }

  @Override
  public void promoteMember(
      PromoteMemberRequest request, StreamObserver<MembersResponse> observer) {
    change(
        observer,
        CHANGE_LIMIT,
        () -> copies.checkPromotion(request.getName(), request.getForce()),
        () -> membership.promote(request.getName()));
  }

  @Override
  public void removeMember(RemoveMemberRequest request, StreamObserver<MembersResponse> observer) {
    change(
        observer,
        CHANGE_LIMIT,
        () -> copies.checkRemoval(request.getName(), request.getForce()),
        () -> membership.remove(request.getName()));
  }

  @Override
  public void transferLeader(
      TransferLeaderRequest request, StreamObserver<MembersResponse> observer) {
    change(
        observer, CHANGE_LIMIT, List::of, () -> membership.transferLeadership(request.getName()));
  }

  /**
   * The state machine decides what may be restored, and parts are idempotent. The end part may
   * enable authentication and then be retried, so the state machine authorizes that part itself.
   */
  @Override
  public void restore(RestoreRequest request, StreamObserver<RestoreResponse> observer) {
    SnapshotPart.Builder part = request.getPart().toBuilder();
    if (part.hasEnd()) {
      try (ReadView view = store.view()) {
        part.getEndBuilder()
            .setRevisionBump(CounterBump.countFor(view, part.getEnd().getRevisionBump()));
      }
    } else {
      try {
        authInterceptor.caller().requireRoot();
      } catch (TrivetException rejection) {
        observer.onError(Statuses.of(rejection));
        return;
      }
    }
    Calls.answer(
        observer,
        log.propose(Command.newBuilder().setRestore(part).build()),
        committed -> {
          var _ = Calls.accepted(committed);
          return RestoreResponse.getDefaultInstance();
        });
  }

  private interface Change {
    CompletableFuture<Void> begin();
  }

  /** The check throws to reject the change, or returns warnings for the response. */
  private void change(
      StreamObserver<MembersResponse> observer,
      Duration limit,
      Supplier<List<String>> check,
      Change change) {
    Calls.answer(
        observer,
        () -> {
          List<String> warnings = check.get();
          Calls.await(change.begin(), limit);
          return response(warnings);
        });
  }

  private MembersResponse response(List<String> warnings) {
    return MembersResponse.newBuilder().addAllMembers(members()).addAllWarnings(warnings).build();
  }

  private List<MemberStatus> members() {
    List<Member> members = membership.members();
    return members(members, reports.of(members));
  }

  private List<MemberStatus> members(List<Member> members, Map<Long, ObserveNodeResponse> replies) {
    Member leader = log.leadership().leader();
    List<MemberStatus> all = new ArrayList<>();
    for (Member member : members) {
      MemberStatus.Builder status = describe(member, member.role().name());
      status.setIsLeader(leader != null && leader.id() == member.id());
      ObserveNodeResponse reply = replies.get(member.id());
      if (reply != null) {
        status
            .setIsReachable(true)
            .setHasAutoCompaction(reply.getHasAutoCompaction())
            .setKeyHistoryRevisions(reply.getKeyHistoryRevisions())
            .setKeyHistoryBytes(reply.getKeyHistoryBytes())
            .addAllDuties(reply.getDutiesList())
            .setAppliedIndex(reply.getAppliedIndex())
            .setMissingExtents(reply.getMissingExtents())
            .setVersion(reply.getVersion())
            .setDiskTotalBytes(reply.getDiskTotalBytes())
            .setDiskFreeBytes(reply.getDiskFreeBytes())
            .setDiskTotalInodes(reply.getDiskTotalInodes())
            .setDiskFreeInodes(reply.getDiskFreeInodes())
            .setSnapshotShortfallBytes(reply.getSnapshotShortfallBytes())
            .setDiskAvailableBytes(availableBytes(reply))
            .setLostExtents(reply.getLostExtents())
            .setScrubLostExtents(reply.getScrubLostExtents())
            .setScrubProblems(reply.getScrubProblems())
            .setMaxFeatureLevel(reply.getMaxFeatureLevel())
            .setIsPeerPortOpen(reply.getIsPeerPortOpen());
        if (reply.hasConditions()) {
          status.setConditions(reply.getConditions());
        }
      }
      all.add(status.build());
    }
    membership.waiting().forEach(member -> all.add(describe(member, "WAITING").build()));
    try (ReadView view = store.view()) {
      List<Long> alarms = SpaceAlarms.members(view);
      all.replaceAll(member ->
          member.toBuilder()
              .setZone(Layout.zoneIn(view, member.getName()))
              .setHasSpaceAlarm(alarms.contains(member.getMemberId()))
              .build());
      MemberReservations.all(view).forEach(place -> all.add(describe(place)));
    }
    return all;
  }

  private static long availableBytes(ObserveNodeResponse report) {
    DiskSpace.Usage usage =
        new DiskSpace.Usage(
            report.getDiskTotalBytes(), report.getDiskFreeBytes(), report.getDiskReserveBytes());
    return usage.totalBytes() == 0 ? 0 : Math.max(0, usage.aboveSoftLimit());
  }

  private static MemberStatus describe(PlaceRecord place) {
    return MemberStatus.newBuilder()
        .setMemberId(place.getId())
        .setRole("EXPECTED")
        .setPeerAddress(String.join(",", place.getAddressesList()))
        .build();
  }

  private static MemberStatus.Builder describe(Member member, String role) {
    return MemberStatus.newBuilder()
        .setName(member.name())
        .setIncarnation(member.incarnation())
        .setMemberId(member.id())
        .setRole(role)
        .setClientAddress(member.clientAddress())
        .setPeerAddress(member.peerAddress())
        .setRaftAddress(member.raftAddress());
  }

  /** A node that serves has the lowest level in its log, but may still be applying it. */
  private int featureLevel() {
    try (ReadView view = store.view()) {
      return Math.max(FeatureLevel.in(view), ServedLevel.LOWEST);
    }
  }

  private long revision() {
    try (ReadView view = store.view()) {
      return Counter.REVISION.in(view);
    }
  }
}

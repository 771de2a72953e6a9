package dev.trivet.client;

import dev.trivet.client.internal.retry.Attempts;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.common.ServedLevel;
import dev.trivet.proto.api.AddMemberRequest;
import dev.trivet.proto.api.AddStorageMemberRequest;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.CloseJournalRequest;
import dev.trivet.proto.api.CloseJournalResponse;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.DrainMemberRequest;
import dev.trivet.proto.api.MembersResponse;
import dev.trivet.proto.api.PromoteMemberRequest;
import dev.trivet.proto.api.RemoveMemberRequest;
import dev.trivet.proto.api.TransferLeaderRequest;
import dev.trivet.proto.layout.SetZone;
import dev.trivet.proto.monitor.GetDiagnosticsRequest;
import dev.trivet.proto.monitor.GetDiagnosticsResponse;
import dev.trivet.proto.monitor.GetEventsRequest;
import dev.trivet.proto.monitor.GetEventsResponse;
import dev.trivet.proto.monitor.GetHistoryRequest;
import dev.trivet.proto.monitor.GetHistoryResponse;
import dev.trivet.proto.monitor.MonitorGrpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Cluster status and membership ({@code trivet.v1.Admin}). Errors are {@link
 * dev.trivet.errors.TrivetException}s. After an unknown outcome, check {@link #status()} before
 * retrying. Each membership change returns the resulting members.
 */
public final class Cluster {
  /** A membership change must be committed by both the old and the new majority. */
  private static final Duration CHANGE_LIMIT = Duration.ofSeconds(30);

  /** A promotion or removal first counts the copies of every extent, and there may be millions. */
  private static final Duration CHECKED_CHANGE_LIMIT = Duration.ofMinutes(10);

  /** A new member is added once it has caught up, which takes minutes with many gigabytes. */
  private static final Duration ADD_LIMIT = Duration.ofHours(1);

  private final Attempts calls;
  private final Attempts changes;

  Cluster(ClientContext clientContext, Duration limit) {
    this.calls = new Attempts(clientContext, limit);
    this.changes = new Attempts(clientContext, CHANGE_LIMIT);
  }

  /** Returns the responding node's current view of all members. */
  public ClusterStatusResponse status() {
    return Blocking.on(statusAsync());
  }

  /**
   * Like {@link #status()}, for a program that is about to use the cluster's storage.
   *
   * @throws dev.trivet.errors.TrivetException UPGRADE_NOT_FINALIZED if the cluster is older than
   *     this library supports
   */
  public ClusterStatusResponse requireSupported() {
    ClusterStatusResponse status = status();
    ServedLevel.require(status.getFeatureLevel());
    return status;
  }

  public CompletableFuture<ClusterStatusResponse> statusAsync() {
    return calls.startRead(AdminGrpc.getStatusMethod(), ClusterStatusRequest.getDefaultInstance());
  }

  /** Returns the elections, lost members and alarms that the responding node saw, newest first. */
  public GetEventsResponse events() {
    return calls.read(MonitorGrpc.getGetEventsMethod(), GetEventsRequest.getDefaultInstance());
  }

  /** Returns the latest audit entries of all members, newest first. Needs the root role. */
  public GetEventsResponse auditEntries() {
    return calls.read(
        MonitorGrpc.getGetEventsMethod(), GetEventsRequest.newBuilder().setAudit(true).build());
  }

  /** Returns each member's activity in the last hour. */
  public GetHistoryResponse history() {
    return historyAfter(0);
  }

  /** Returns the part of {@link #history} that is newer than a time of the cluster's clock. */
  public GetHistoryResponse historyAfter(long millis) {
    return calls.read(
        MonitorGrpc.getGetHistoryMethod(),
        GetHistoryRequest.newBuilder().setAfterMillis(millis).build());
  }

  /** Returns each member's metrics, settings and events. Needs the root role. */
  public GetDiagnosticsResponse diagnostics() {
    return changes.read(
        MonitorGrpc.getGetDiagnosticsMethod(), GetDiagnosticsRequest.getDefaultInstance());
  }

  /**
   * Adds the waiting node with this name as a learner, and completes when it has caught up. While
   * no node accepts the request, it is retried until the client's timeout.
   */
  public MembersResponse add(String name) {
    return Blocking.on(addAsync(name));
  }

  /**
   * With {@code force}, replaces a member although that leaves extents short of copies; the
   * response's warnings say what is lost. Without it, such a change fails with {@code
   * COPIES_MISSING}.
   */
  public MembersResponse add(String name, boolean force) {
    return Blocking.on(addAsync(name, force));
  }

  public CompletableFuture<MembersResponse> addAsync(String name) {
    return addAsync(name, /* force= */ false);
  }

  public CompletableFuture<MembersResponse> addAsync(String name, boolean force) {
    return calls.startWrite(
        AdminGrpc.getAddMemberMethod(),
        AddMemberRequest.newBuilder().setName(name).setForce(force).build(),
        ADD_LIMIT);
  }

  /**
   * Adds the waiting node as a member that holds a share of the extents, which then move in the
   * background; {@link #status()} has the progress. For an existing member, it cancels a drain.
   * Idempotent. Fails with {@code NO_NEWCOMER} if no such node is waiting.
   *
   * @param zone its zone label; empty to leave that unchanged
   */
  public MembersResponse addStorage(String name, String zone) {
    return Blocking.on(addStorageAsync(name, zone, /* force= */ false));
  }

  /** {@code force} is as in {@link #add(String, boolean)}. */
  public CompletableFuture<MembersResponse> addStorageAsync(
      String name, String zone, boolean force) {
    return calls.startWrite(
        AdminGrpc.getAddStorageMemberMethod(),
        AddStorageMemberRequest.newBuilder().setName(name).setZone(zone).setForce(force).build(),
        ADD_LIMIT);
  }

  /**
   * Begins to move a member's extents and vote to the others. It can be removed once {@link
   * #status()} shows it as drained. Idempotent. Fails with {@code NO_SPACE} if the others cannot
   * hold the data.
   */
  public MembersResponse drain(String name) {
    return Blocking.on(drainAsync(name));
  }

  public CompletableFuture<MembersResponse> drainAsync(String name) {
    return changes.startWrite(
        AdminGrpc.getDrainMemberMethod(), DrainMemberRequest.newBuilder().setName(name).build());
  }

  /** Sets a member's zone label, or removes it if {@code zone} is empty. Idempotent. */
  public MembersResponse setZone(String name, String zone) {
    return Blocking.on(setZoneAsync(name, zone));
  }

  public CompletableFuture<MembersResponse> setZoneAsync(String name, String zone) {
    return changes.startWrite(
        AdminGrpc.getSetZoneMethod(), SetZone.newBuilder().setName(name).setZone(zone).build());
  }

  /** Promotes a learner that has caught up to voter. */
  public MembersResponse promote(String name) {
    return Blocking.on(promoteAsync(name));
  }

  /**
   * With {@code force}, promotes the learner although that leaves extents short of copies; the
   * response's warnings say what is lost. Without it, such a change fails with {@code
   * COPIES_MISSING}.
   */
  public MembersResponse promote(String name, boolean force) {
    return Blocking.on(promoteAsync(name, force));
  }

  public CompletableFuture<MembersResponse> promoteAsync(String name) {
    return promoteAsync(name, /* force= */ false);
  }

  public CompletableFuture<MembersResponse> promoteAsync(String name, boolean force) {
    return changes.startWrite(
        AdminGrpc.getPromoteMemberMethod(),
        PromoteMemberRequest.newBuilder().setName(name).setForce(force).build(),
        CHECKED_CHANGE_LIMIT);
  }

  /** Removes a member. It can only rejoin as a new member. */
  public MembersResponse remove(String name) {
    return Blocking.on(removeAsync(name));
  }

  /**
   * With {@code force}, removes the member although that leaves extents short of copies; the
   * response's warnings say what is lost. Without it, such a change fails with {@code
   * COPIES_MISSING}.
   */
  public MembersResponse remove(String name, boolean force) {
    return Blocking.on(removeAsync(name, force));
  }

  public CompletableFuture<MembersResponse> removeAsync(String name) {
    return removeAsync(name, /* force= */ false);
  }

  public CompletableFuture<MembersResponse> removeAsync(String name, boolean force) {
    return changes.startWrite(
        AdminGrpc.getRemoveMemberMethod(),
        RemoveMemberRequest.newBuilder().setName(name).setForce(force).build(),
        CHECKED_CHANGE_LIMIT);
  }

  /**
   * Closes a volume's sealed journal although too few nodes have an intact copy, which can lose the
   * last fsyncs. Does nothing if the volume has no sealed journal. Needs the root role.
   *
   * @param acceptLoss without it, a sealed journal causes {@code PRECONDITION_FAILED}
   */
  public CloseJournalResponse closeJournal(String volume, boolean acceptLoss) {
    return Blocking.on(
        changes.startWrite(
            AdminGrpc.getCloseJournalMethod(),
            CloseJournalRequest.newBuilder().setVolume(volume).setAcceptLoss(acceptLoss).build()));
  }

  /** Transfers leadership to the voter with this name. */
  public MembersResponse transferLeader(String name) {
    return Blocking.on(transferLeaderAsync(name));
  }

  public CompletableFuture<MembersResponse> transferLeaderAsync(String name) {
    return changes.startWrite(
        AdminGrpc.getTransferLeaderMethod(),
        TransferLeaderRequest.newBuilder().setName(name).build());
  }
}

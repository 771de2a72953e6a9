package dev.trivet.api.audit;

import static dev.trivet.api.audit.AuditedCalls.Rule.ALWAYS;
import static dev.trivet.api.audit.AuditedCalls.Rule.BY_REQUEST;
import static dev.trivet.api.audit.AuditedCalls.Rule.DELETION;
import static dev.trivet.api.audit.AuditedCalls.Rule.MAY_DELETE;
import static dev.trivet.api.audit.AuditedCalls.Rule.NEVER;
import static dev.trivet.api.audit.AuditedCalls.Rule.ON_FAILURE;

import com.google.common.base.Splitter;
import dev.trivet.proto.api.RestoreRequest;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.blobs.ObjectOperation;
import dev.trivet.proto.blobs.ObjectTransaction;
import dev.trivet.proto.etcd.AlarmRequest;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.standby.StandbyStep;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Which gRPC calls are audited. A method that is missing here is audited, and fails a test. */
final class AuditedCalls {
  enum Rule {
    /** Reads, and the ordinary writes of applications. */
    NEVER,
    /** Administrative calls, including those that are rejected before their request is read. */
    ALWAYS,
    /** Logins. Clients log in for every command, so only failures are of interest. */
    ON_FAILURE,
    /** Administrative calls, unless {@link #matches} excludes their request. */
    BY_REQUEST,
    /** Calls that delete data. */
    DELETION,
    /** Frequent calls that delete data if {@link #matches} says so. */
    MAY_DELETE
  }

  private static final Map<String, Rule> RULES = new HashMap<>();

  static {
    add(NEVER, "etcdserverpb.KV", "Range RangeStream Put");
    add(MAY_DELETE, "etcdserverpb.KV", "DeleteRange Txn");
    add(ALWAYS, "etcdserverpb.KV", "Compact");
    add(NEVER, "etcdserverpb.Watch", "Watch");
    add(NEVER, "etcdserverpb.Lease", "LeaseGrant LeaseRevoke LeaseKeepAlive");
    add(NEVER, "etcdserverpb.Lease", "LeaseTimeToLive LeaseLeases");
    add(NEVER, "etcdserverpb.Cluster", "MemberList");
    add(ALWAYS, "etcdserverpb.Cluster", "MemberAdd MemberRemove MemberUpdate MemberPromote");
    add(NEVER, "etcdserverpb.Maintenance", "Status Hash HashKV");
    add(BY_REQUEST, "etcdserverpb.Maintenance", "Alarm");
    add(ALWAYS, "etcdserverpb.Maintenance", "Defragment Snapshot MoveLeader Downgrade");
    add(NEVER, "etcdserverpb.Auth", "AuthStatus UserGet UserList RoleGet RoleList");
    add(ON_FAILURE, "etcdserverpb.Auth", "Authenticate");
    add(ALWAYS, "etcdserverpb.Auth", "AuthEnable AuthDisable UserAdd UserDelete");
    add(ALWAYS, "etcdserverpb.Auth", "UserChangePassword UserGrantRole UserRevokeRole");
    add(ALWAYS, "etcdserverpb.Auth", "RoleAdd RoleDelete RoleGrantPermission RoleRevokePermission");
    add(NEVER, "v3lockpb.Lock", "Lock Unlock");
    add(NEVER, "v3electionpb.Election", "Campaign Proclaim Leader Observe Resign");
    add(NEVER, "grpc.health.v1.Health", "Check List Watch");

    add(NEVER, "trivet.v1.Blobs", "ListBuckets PutBlob GetBlob HeadBlob ListBlobs");
    add(DELETION, "trivet.v1.Blobs", "DeleteBlob");
    add(ALWAYS, "trivet.v1.Blobs", "CreateBucket DeleteBucket SetBucketOwner");
    add(NEVER, "trivet.v1.Objects", "Head ListObjects ListVersions Copy CreateUpload UploadPart");
    add(NEVER, "trivet.v1.Objects", "CopyPart CompleteUpload AbortUpload ListUploads ListParts");
    add(DELETION, "trivet.v1.Objects", "Delete");
    add(MAY_DELETE, "trivet.v1.Objects", "Transact");
    add(ALWAYS, "trivet.v1.Objects", "UpdateBucket");
    add(NEVER, "trivet.transfers.v1.Transfers", "Apply Put");
    add(ALWAYS, "trivet.transfers.v1.Transfers", "UpdateObject ImportConfig");
    add(NEVER, "trivet.v1.Volumes", "GetVolume ListVolumes OpenSession RenewSession CloseSession");
    add(NEVER, "trivet.v1.Volumes", "Lookup GetAttributes ReadDirectory GetXattrs Seek");
    add(NEVER, "trivet.v1.Volumes", "DescribeSession ReadFile ReadRange WriteExtent Mutate");
    add(NEVER, "trivet.sharing.v1.SharedMounts", "FollowChanges ReadShared UpdateMount");
    add(ALWAYS, "trivet.v1.Volumes", "CreateVolume DeleteVolume UpdateVolume");
    add(ALWAYS, "trivet.v1.Volumes", "CloneVolume CreateVolumeWithRoot UndeleteVolume PurgeTrash");
    add(NEVER, "trivet.v1.Admin", "Status");
    add(BY_REQUEST, "trivet.v1.Admin", "Restore");
    add(ALWAYS, "trivet.v1.Admin", "AddMember PromoteMember RemoveMember TransferLeader");
    add(ALWAYS, "trivet.v1.Admin", "CloseJournal AddStorageMember DrainMember SetZone");
    add(NEVER, "trivet.v1.Settings", "GetSettings");
    add(ALWAYS, "trivet.v1.Settings", "FinalizeUpgrade ChangeSettings");
    add(NEVER, "trivet.v1.StorageAccess", "GetRole");
    add(ALWAYS, "trivet.v1.StorageAccess", "Grant Revoke");
    add(NEVER, "trivet.accesskeys.v1.AccessKeys", "List");
    add(ALWAYS, "trivet.accesskeys.v1.AccessKeys", "Create Delete Import Confirm");
    add(NEVER, "trivet.webhooks.v1.Webhooks", "List Export GetEventRules");
    add(
        ALWAYS,
        "trivet.webhooks.v1.Webhooks",
        "Set SetExported Remove Test Dismiss Skip SetEventRules");
    add(NEVER, "trivet.console.v1.Console", "GetOverview Logout");
    add(ALWAYS, "trivet.console.v1.Console", "PresignUrl");
    add(
        NEVER,
        "trivet.console.v1.BucketSettings",
        "GetDocument GetBucket GetPolicy GetLifecycle GetEventRules");
    add(ALWAYS, "trivet.console.v1.BucketSettings", "SetPolicy SetLifecycle SetEventRules");
    add(ALWAYS, "trivet.console.v1.BucketSettings", "SetVersioning SetQuota SetDocument");
    add(NEVER, "trivet.monitor.v1.Monitor", "GetHistory GetEvents GetDiagnostics");
    add(NEVER, "trivet.volumes.v1.VolumeSnapshots", "List");
    add(ALWAYS, "trivet.volumes.v1.VolumeSnapshots", "Create Delete Rollback");
    add(
        NEVER,
        "trivet.backup.v1.Backups",
        "UpdateRun ReadExtent ReadExtents FindMissing WriteExtent");
    add(NEVER, "trivet.backup.v1.Backups", "ListHistory");
    add(ALWAYS, "trivet.backup.v1.Backups", "ReadRows");
    add(BY_REQUEST, "trivet.backup.v1.Backups", "Restore");
    add(NEVER, "trivet.standby.v1.Standby", "GetStatus");
    add(BY_REQUEST, "trivet.standby.v1.Standby", "Update");
    add(ALWAYS, "trivet.standby.v1.Standby", "Promote");
    add(NEVER, "trivet.erasure.v1.Erasure", "GetErasure");
    add(ALWAYS, "trivet.erasure.v1.Erasure", "StartErasure");
    add(NEVER, "trivet.services.v1.Services", "Report Check ExchangeSilences ListFootprints");
    add(ALWAYS, "trivet.services.v1.Services", "ReportDrill");
    add(NEVER, "trivet.scrub.v1.Scrub", "GetScrub");
    add(ALWAYS, "trivet.scrub.v1.Scrub", "StartScrub");
    add(NEVER, "trivet.sessions.v1.MountSessions", "RequestLocks Acknowledge");
  }

  private AuditedCalls() {}

  private static void add(Rule rule, String service, String methods) {
    Splitter.on(' ').split(methods).forEach(method -> RULES.put(service + "/" + method, rule));
  }

  static Rule of(String fullMethodName) {
    return RULES.getOrDefault(fullMethodName, ALWAYS);
  }

  static boolean isClassified(String fullMethodName) {
    return RULES.containsKey(fullMethodName);
  }

  /** Deleting a single key is ordinary traffic: it is how locks are released. */
  static boolean matches(Object request) {
    return switch (request) {
      case DeleteRangeRequest delete -> !delete.getRangeEnd().isEmpty();
      case TxnRequest txn ->
          deletesRange(txn.getSuccessList()) || deletesRange(txn.getFailureList());
      case ObjectTransaction txn ->
          matches(txn.getKeys())
              || txn.getOperationsList().stream().anyMatch(ObjectOperation::hasDelete);
      case AlarmRequest alarm -> alarm.getAction() != AlarmRequest.AlarmAction.GET;
      case RestoreRequest restore -> !restore.getPart().hasRows();
      case StandbyStep step -> step.hasBegin() || step.hasSeal();
      case RestoreStep step -> !step.hasChunk() && !step.hasAddExtent();
      default -> true;
    };
  }

  private static boolean deletesRange(List<RequestOp> operations) {
    for (int i = 0; i < operations.size(); i++) {
      RequestOp operation = operations.get(i);
      if (matches(operation.getRequestDeleteRange())
          || (operation.hasRequestTxn() && matches(operation.getRequestTxn()))) {
        return true;
      }
    }
    return false;
  }
}

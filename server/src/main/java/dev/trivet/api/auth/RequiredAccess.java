package dev.trivet.api.auth;

import java.util.Map;

/** What a method requires of its caller while authentication is on. */
enum RequiredAccess {
  /** Nothing: it is open to all. */
  NOTHING,
  /** Any user. */
  USER,
  /** The role root. */
  ROOT,

  /** The role root, or the built-in role viewer. The response has no content and no secret. */
  VIEWER,
  /** Authorized by the service according to the request, or by the state machine in apply. */
  PER_REQUEST,
  /** Any user; the service requires more for some requests. */
  USER_OR_MORE;

  /** By the name of a method, or of a service when all its other methods need the same. */
  private static final Map<String, RequiredAccess> BY_NAME =
      Map.ofEntries(
          Map.entry("etcdserverpb.KV/Range", PER_REQUEST),
          Map.entry("etcdserverpb.KV/RangeStream", PER_REQUEST),
          Map.entry("etcdserverpb.KV/Put", PER_REQUEST),
          Map.entry("etcdserverpb.KV/DeleteRange", PER_REQUEST),
          Map.entry("etcdserverpb.KV/Txn", PER_REQUEST),
          Map.entry("etcdserverpb.Watch/Watch", PER_REQUEST),
          Map.entry("etcdserverpb.Lease/LeaseGrant", USER),
          Map.entry("etcdserverpb.Lease/LeaseRevoke", PER_REQUEST),
          Map.entry("etcdserverpb.Lease/LeaseKeepAlive", PER_REQUEST),
          Map.entry("etcdserverpb.Lease/LeaseTimeToLive", USER),
          Map.entry("etcdserverpb.Lease/LeaseLeases", USER),
          // Clients such as Patroni list the members before they authenticate.
          Map.entry("etcdserverpb.Cluster/MemberList", NOTHING),
          Map.entry("etcdserverpb.Maintenance/Status", USER),
          // Raising or clearing an alarm requires root.
          Map.entry("etcdserverpb.Maintenance/Alarm", USER_OR_MORE),
          Map.entry("etcdserverpb.Auth/Authenticate", NOTHING),
          Map.entry("etcdserverpb.Auth/AuthStatus", NOTHING),
          Map.entry("etcdserverpb.Auth/UserChangePassword", USER_OR_MORE),
          Map.entry("etcdserverpb.Auth/UserGet", PER_REQUEST),
          Map.entry("etcdserverpb.Auth/RoleGet", PER_REQUEST),
          // These only call KV and Lease, as the caller.
          Map.entry("v3lockpb.Lock", PER_REQUEST),
          Map.entry("v3electionpb.Election", PER_REQUEST),
          // The state and the services also check the caller's access to the bucket or volume.
          Map.entry("trivet.v1.Blobs", USER),
          Map.entry("trivet.v1.Objects", USER),
          Map.entry("trivet.transfers.v1.Transfers", USER),
          Map.entry("trivet.v1.Volumes", USER),
          Map.entry("trivet.volumes.v1.VolumeSnapshots", USER),
          Map.entry("trivet.sharing.v1.SharedMounts", USER),
          Map.entry("trivet.sessions.v1.MountSessions", USER),
          Map.entry("trivet.accesskeys.v1.AccessKeys", USER),
          Map.entry("trivet.accesskeys.v1.AccessKeys/Import", ROOT),
          Map.entry("trivet.accesskeys.v1.AccessKeys/Confirm", ROOT),
          Map.entry("trivet.webhooks.v1.Webhooks/GetEventRules", USER),
          Map.entry("trivet.webhooks.v1.Webhooks/SetEventRules", USER),
          Map.entry("trivet.v1.Admin/Status", USER),
          Map.entry("trivet.backup.v1.Backups/ListHistory", VIEWER),
          Map.entry("trivet.erasure.v1.Erasure/GetErasure", VIEWER),
          Map.entry("trivet.scrub.v1.Scrub/GetScrub", VIEWER),
          Map.entry("trivet.services.v1.Services/Check", VIEWER),
          Map.entry("trivet.standby.v1.Standby/GetStatus", VIEWER),
          Map.entry("trivet.webhooks.v1.Webhooks/List", VIEWER),
          Map.entry("trivet.services.v1.Services/Report", USER),
          Map.entry("trivet.services.v1.Services/ExchangeSilences", USER),
          Map.entry("trivet.services.v1.Services/ListFootprints", USER),
          Map.entry("trivet.monitor.v1.Monitor", USER_OR_MORE),
          Map.entry("trivet.console.v1.Console/GetOverview", PER_REQUEST),
          Map.entry("trivet.console.v1.Console/PresignUrl", USER),
          Map.entry("trivet.console.v1.Console/Logout", NOTHING),
          Map.entry("trivet.console.v1.BucketSettings", USER),
          Map.entry("trivet.v1.Settings/GetSettings", USER),
          Map.entry("trivet.v1.StorageAccess/GetRole", PER_REQUEST),
          // Requires root, except for the last step, which may be retried and enables
          // authentication.
          Map.entry("trivet.v1.Admin/Restore", PER_REQUEST),
          Map.entry("trivet.backup.v1.Backups/Restore", PER_REQUEST),
          Map.entry("grpc.health.v1.Health", NOTHING));

  /**
   * The access that a method requires. An unlisted method requires the root role.
   *
   * @param method "package.Service/Method"
   */
  static RequiredAccess of(String method) {
    RequiredAccess known = BY_NAME.get(method);
    if (known == null) {
      known = BY_NAME.get(method.substring(0, Math.max(0, method.indexOf('/'))));
    }
    return known == null ? ROOT : known;
  }
}

package dev.trivet.api.gateway;

import dev.trivet.api.port.http.HttpHandler;
import dev.trivet.api.port.http.HttpReply;
import dev.trivet.api.port.http.StreamingHttpHandler;
import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The paths of etcd's JSON gateway. Each calls the corresponding gRPC method through the same
 * interceptors, so the same permissions apply.
 *
 * <p>Source: the google.api.http annotations of etcd's API reference.
 */
public final class JsonGateway {
  /** etcd's current prefix, and the one that it had until 3.5. */
  private static final List<String> PREFIXES = List.of("/v3", "/v3beta");

  private static final String API = "etcdserverpb.";

  /** The gRPC methods, by the path after the prefix. */
  public static final Map<String, String> METHODS =
      Map.ofEntries(
          Map.entry("/kv/range", API + "KV/Range"),
          Map.entry("/kv/put", API + "KV/Put"),
          Map.entry("/kv/deleterange", API + "KV/DeleteRange"),
          Map.entry("/kv/txn", API + "KV/Txn"),
          Map.entry("/kv/compaction", API + "KV/Compact"),
          Map.entry("/watch", API + "Watch/Watch"),
          Map.entry("/lease/grant", API + "Lease/LeaseGrant"),
          Map.entry("/lease/keepalive", API + "Lease/LeaseKeepAlive"),
          Map.entry("/lease/revoke", API + "Lease/LeaseRevoke"),
          Map.entry("/kv/lease/revoke", API + "Lease/LeaseRevoke"),
          Map.entry("/lease/timetolive", API + "Lease/LeaseTimeToLive"),
          Map.entry("/kv/lease/timetolive", API + "Lease/LeaseTimeToLive"),
          Map.entry("/lease/leases", API + "Lease/LeaseLeases"),
          Map.entry("/kv/lease/leases", API + "Lease/LeaseLeases"),
          Map.entry("/cluster/member/add", API + "Cluster/MemberAdd"),
          Map.entry("/cluster/member/remove", API + "Cluster/MemberRemove"),
          Map.entry("/cluster/member/update", API + "Cluster/MemberUpdate"),
          Map.entry("/cluster/member/list", API + "Cluster/MemberList"),
          Map.entry("/cluster/member/promote", API + "Cluster/MemberPromote"),
          Map.entry("/maintenance/alarm", API + "Maintenance/Alarm"),
          Map.entry("/maintenance/status", API + "Maintenance/Status"),
          Map.entry("/maintenance/defragment", API + "Maintenance/Defragment"),
          Map.entry("/maintenance/hash", API + "Maintenance/Hash"),
          Map.entry("/maintenance/hashkv", API + "Maintenance/HashKV"),
          Map.entry("/maintenance/snapshot", API + "Maintenance/Snapshot"),
          Map.entry("/maintenance/transfer-leadership", API + "Maintenance/MoveLeader"),
          Map.entry("/maintenance/downgrade", API + "Maintenance/Downgrade"),
          Map.entry("/auth/enable", API + "Auth/AuthEnable"),
          Map.entry("/auth/disable", API + "Auth/AuthDisable"),
          Map.entry("/auth/status", API + "Auth/AuthStatus"),
          Map.entry("/auth/authenticate", API + "Auth/Authenticate"),
          Map.entry("/auth/user/add", API + "Auth/UserAdd"),
          Map.entry("/auth/user/get", API + "Auth/UserGet"),
          Map.entry("/auth/user/list", API + "Auth/UserList"),
          Map.entry("/auth/user/delete", API + "Auth/UserDelete"),
          Map.entry("/auth/user/changepw", API + "Auth/UserChangePassword"),
          Map.entry("/auth/user/grant", API + "Auth/UserGrantRole"),
          Map.entry("/auth/user/revoke", API + "Auth/UserRevokeRole"),
          Map.entry("/auth/role/add", API + "Auth/RoleAdd"),
          Map.entry("/auth/role/get", API + "Auth/RoleGet"),
          Map.entry("/auth/role/list", API + "Auth/RoleList"),
          Map.entry("/auth/role/delete", API + "Auth/RoleDelete"),
          Map.entry("/auth/role/grant", API + "Auth/RoleGrantPermission"),
          Map.entry("/auth/role/revoke", API + "Auth/RoleRevokePermission"),
          Map.entry("/lock/lock", "v3lockpb.Lock/Lock"),
          Map.entry("/lock/unlock", "v3lockpb.Lock/Unlock"),
          Map.entry("/election/campaign", "v3electionpb.Election/Campaign"),
          Map.entry("/election/proclaim", "v3electionpb.Election/Proclaim"),
          Map.entry("/election/leader", "v3electionpb.Election/Leader"),
          Map.entry("/election/observe", "v3electionpb.Election/Observe"),
          Map.entry("/election/resign", "v3electionpb.Election/Resign"));

  private JsonGateway() {}

  /**
   * Streaming handlers by path, for each method that one of the services has.
   *
   * @param interceptors the services' gRPC interceptors, in the order in which they are called
   */
  public static Map<String, StreamingHttpHandler> conversations(
      List<BindableService> services, List<ServerInterceptor> interceptors) {
    Map<String, GatewayMethod> methods = GatewayMethod.byName(services, interceptors);
    Map<String, StreamingHttpHandler> paths = new HashMap<>();
    METHODS.forEach((path, name) -> {
      GatewayMethod method = methods.get(name);
      if (method != null) {
        StreamingHttpHandler streamingHttpHandler = new JsonMethod(method);
        PREFIXES.forEach(prefix -> paths.put(prefix + path, streamingHttpHandler));
      }
    });
    return paths;
  }

  /** Handlers that reject all other paths below the gateway's prefixes. */
  public static Map<String, HttpHandler> handlers() {
    Map<String, HttpHandler> paths = new HashMap<>();
    for (String prefix : PREFIXES) {
      paths.put(prefix + "/", call -> notFound(call.path()));
      METHODS.keySet().forEach(path -> paths.put(prefix + path, call -> notYet(call.path())));
    }
    return paths;
  }

  private static HttpReply notFound(String path) {
    return JsonErrors.of(Status.Code.NOT_FOUND, "no such path: " + path);
  }

  private static HttpReply notYet(String path) {
    return JsonErrors.of(Status.Code.UNIMPLEMENTED, path + " is unimplemented");
  }
}

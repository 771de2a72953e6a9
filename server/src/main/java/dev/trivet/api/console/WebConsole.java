package dev.trivet.api.console;

import dev.trivet.api.gateway.GatewayMethod;
import dev.trivet.api.port.PortServices;
import dev.trivet.api.port.http.HttpHandler;
import dev.trivet.api.port.http.StreamingHttpHandler;
import dev.trivet.peer.Member;
import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The console's routes.
 *
 * <ul>
 *   <li>{@code GET /ui/...}: the page and its scripts.
 *   <li>{@code POST /ui/api/Service/Method}: a gRPC method, as JSON.
 *   <li>{@code POST /ui/activity}: the data of the charts.
 *   <li>{@code POST /ui/login} and {@code /ui/logout}: begin and end a session.
 *   <li>{@code GET /ui/download/...} and {@code POST /ui/upload}: contents as plain bytes.
 * </ul>
 */
public final class WebConsole {
  static final String ROOT = "/ui/";

  /** The methods that the pages may call, by service. */
  private static final Map<String, List<String>> METHODS =
      Map.ofEntries(
          Map.entry("trivet.console.v1.Console", List.of("GetOverview", "PresignUrl")),
          Map.entry("trivet.monitor.v1.Monitor", List.of("GetEvents")),
          Map.entry("trivet.backup.v1.Backups", List.of("ListHistory")),
          Map.entry("trivet.services.v1.Services", List.of("Check")),
          Map.entry("trivet.standby.v1.Standby", List.of("Promote")),
          Map.entry("trivet.scrub.v1.Scrub", List.of("GetScrub", "StartScrub")),
          Map.entry(
              "trivet.volumes.v1.VolumeSnapshots", List.of("List", "Create", "Delete", "Rollback")),
          Map.entry(
              "trivet.webhooks.v1.Webhooks",
              List.of("List", "Set", "Remove", "Test", "Dismiss", "Skip")),
          Map.entry("etcdserverpb.KV", List.of("Range", "Txn")),
          Map.entry("etcdserverpb.Watch", List.of("Watch")),
          Map.entry(
              "etcdserverpb.Auth",
              List.of(
                  "UserList",
                  "UserGet",
                  "UserAdd",
                  "UserDelete",
                  "UserChangePassword",
                  "UserGrantRole",
                  "UserRevokeRole",
                  "RoleList",
                  "RoleAdd",
                  "RoleDelete",
                  "RoleGrantPermission",
                  "RoleRevokePermission")),
          Map.entry("trivet.v1.StorageAccess", List.of("GetRole", "Grant", "Revoke")),
          Map.entry(
              "trivet.accesskeys.v1.AccessKeys",
              List.of("List", "Create", "Delete", "Import", "Confirm")),
          Map.entry(
              "trivet.v1.Blobs",
              List.of(
                  "ListBuckets", "CreateBucket", "DeleteBucket", "DeleteBlob", "SetBucketOwner")),
          Map.entry(
              "trivet.v1.Objects",
              List.of("ListObjects", "ListVersions", "Head", "Copy", "Delete")),
          Map.entry(
              "trivet.console.v1.BucketSettings",
              List.of(
                  "GetBucket",
                  "GetPolicy",
                  "SetPolicy",
                  "GetLifecycle",
                  "SetLifecycle",
                  "GetEventRules",
                  "SetEventRules",
                  "SetVersioning",
                  "SetQuota")),
          Map.entry(
              "trivet.v1.Volumes",
              List.of(
                  "ListVolumes",
                  "GetVolume",
                  "CreateVolume",
                  "UpdateVolume",
                  "DeleteVolume",
                  "UndeleteVolume",
                  "PurgeTrash",
                  "Lookup",
                  "ReadDirectory")));

  private final List<BindableService> ownServices;
  private final RequestGuard guard;
  private final SessionCookie cookie;
  private final List<ServerInterceptor> interceptors;

  /**
   * @param ownServices those that only the console serves
   * @param interceptors of the console's calls; they must include the API's authorization
   */
  public WebConsole(
      List<BindableService> ownServices,
      BooleanSupplier isAuthEnabled,
      Supplier<List<Member>> members,
      String clusterId,
      List<ServerInterceptor> interceptors) {
    this.interceptors = List.copyOf(interceptors);
    this.ownServices = List.copyOf(ownServices);
    this.guard = new RequestGuard(isAuthEnabled, members);
    this.cookie = new SessionCookie(clusterId);
  }

  /** Returns the same services, with the console's routes added. */
  public PortServices addTo(PortServices served) {
    List<BindableService> services = new ArrayList<>(served.services());
    services.addAll(ownServices);
    Map<String, GatewayMethod> methods = GatewayMethod.byName(services, interceptors);

    Map<String, Endpoint> endpoints = new HashMap<>();
    METHODS.forEach((serviceName, methodNames) -> {
      if (methods.keySet().stream().noneMatch(name -> name.startsWith(serviceName + "/"))) {
        return;
      }
      String shortName = serviceName.substring(serviceName.lastIndexOf('.') + 1);
      for (String name : methodNames) {
        GatewayMethod method = find(methods, serviceName + "/" + name);
        endpoints.put("api/" + shortName + "/" + name, new JsonEndpoint(method));
      }
    });
    endpoints.put("login", cookie.login(find(methods, "etcdserverpb.Auth/Authenticate")));
    endpoints.put("logout", cookie.logout(find(methods, "trivet.console.v1.Console/Logout")));
    endpoints.put(
        "activity", new ActivityEndpoint(find(methods, "trivet.monitor.v1.Monitor/GetHistory")));
    endpoints.put("download/file", Downloads.files(find(methods, "trivet.v1.Volumes/ReadFile")));
    endpoints.put("upload", new UploadEndpoint(find(methods, "trivet.v1.Blobs/PutBlob")));
    endpoints.put("download/object", Downloads.objects(find(methods, "trivet.v1.Blobs/GetBlob")));

    Map<String, StreamingHttpHandler> streaming = new HashMap<>(served.conversations());
    endpoints.forEach(
        (path, endpoint) -> streaming.put(ROOT + path, new GuardedRoute(endpoint, guard, cookie)));
    Map<String, HttpHandler> handlers = new HashMap<>(served.handlers());
    ConsoleAssets assets = new ConsoleAssets();
    handlers.put("/ui", assets);
    handlers.put(ROOT, assets);
    return new PortServices(
        served.services(),
        served.interceptors(),
        handlers,
        streaming,
        served.origins(),
        served.frameService());
  }

  private static GatewayMethod find(Map<String, GatewayMethod> methods, String name) {
    return Objects.requireNonNull(methods.get(name), name);
  }
}

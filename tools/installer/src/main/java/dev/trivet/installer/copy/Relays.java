package dev.trivet.installer.copy;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.installer.restore.SwarmDefinitions;
import dev.trivet.proto.definitions.SavedSwarm;
import java.util.List;
import java.util.Map;

/**
 * The services that lead a port of a server into a copy. A port that the copy published itself
 * would also give it a way out. It does no I/O.
 *
 * @param image has busybox
 */
record Relays(CopyNames names, Openings openings, String serverId, String image) {
  private static final int PORT = 8000;

  /** A static busybox can resolve names only with nslookup. */
  private static final String CONNECT =
      "exec /bin/busybox nc \"$(/bin/busybox nslookup -type=a \"$0\" 127.0.0.11 | /bin/busybox awk '/^Name/ {found = 1} found && /^Address/ {print $2; exit}')\" \"$1\"";

  SavedSwarm addTo(SavedSwarm copy) {
    List<ServiceSpec> services = SwarmDefinitions.specsOf(copy);
    SavedSwarm.Builder result = copy.toBuilder();
    String outside = names.of("relays");
    for (Openings.Port port : openings.ports()) {
      String name = names.service(port.service(), services);
      ServiceSpec target =
          services.stream().filter(each -> each.name().equals(name)).findFirst().orElseThrow();
      String relay = names.of("relay-" + port.published());
      Json spec =
          Json.object()
              .put("Name", relay)
              .put("Labels", Isolation.serviceLabels(names, openings))
              .put("Mode", Map.of("Replicated", Map.of("Replicas", 1)))
              .put(
                  "EndpointSpec",
                  Map.of(
                      "Mode",
                      "dnsrr",
                      "Ports",
                      List.of(
                          Map.of(
                              "Protocol",
                              "tcp",
                              "PublishMode",
                              "host",
                              "PublishedPort",
                              port.published(),
                              "TargetPort",
                              PORT))));
      spec.child("Labels").put("traefik.enable", "false");
      spec.child("TaskTemplate")
          .put(
              "Networks",
              List.of(Map.of("Target", outside), Map.of("Target", target.networks().getFirst())))
          .put("Placement", Map.of("Constraints", List.of("node.id==" + serverId)))
          .child("ContainerSpec")
          .put("Image", image)
          .put("Labels", Isolation.labelsOf(names))
          .put(
              "Command",
              List.of(
                  "/bin/busybox",
                  "nc",
                  "-ll",
                  "-p",
                  Integer.toString(PORT),
                  "-e",
                  "/bin/busybox",
                  "sh",
                  "-c",
                  CONNECT,
                  name,
                  Integer.toString(port.target())))
          .put("Healthcheck", Map.of("Test", List.of("NONE")))
          .put("Mounts", List.of(Map.of("Type", "tmpfs", "Target", "/var/lib/trivet")))
          .put("Sysctls", Map.of("net.ipv4.ip_forward", "0"))
          .put("StopSignal", "SIGKILL");
      result
          .addServicesBuilder()
          .setStack(names.copy())
          .setService(SwarmDefinitions.objectOf(relay, spec));
    }
    if (!openings.ports().isEmpty()) {
      result.addNetworks(Isolation.network(names, outside, /* isInternal= */ false, Map.of()));
    }
    return result.build();
  }
}

package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Json;
import dev.trivet.installer.compose.ComposeProject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Converts the services' networks, names and ports, and writes the stack's {@code networks}. */
final class Networks {
  static final String MTU_OPTION = "com.docker.network.driver.mtu";
  static final long DEFAULT_MTU = 1500;

  /** Compose 1 prints a port with an address in this form, and has expanded ranges. */
  private static final Pattern SHORT_PORT =
      Pattern.compile("(?:(?:(.*):)?([\\d-]*):)?(\\d+)(?:/(\\w+))?");

  private final ComposeProject project;
  private final Inventory.Swarm swarm;
  private final String stack;
  private final Findings findings;
  private final Json definitions = Json.object();

  Networks(ComposeProject project, Inventory.Swarm swarm, String stack, Findings findings) {
    this.project = project;
    this.swarm = swarm;
    this.stack = stack;
    this.findings = findings;
  }

  void convert(Draft service) {
    String mode = project.isStack() ? "" : service.source.text("network_mode");
    if (mode.matches("host|bridge")) {
      String key =
          Names.unused(mode, "-", taken -> project.model().fields("networks").containsKey(taken));
      definitions.put(key, Json.object().put("external", true).put("name", mode));
      service.append(key, "networks");
    } else if (mode.isEmpty()) {
      join(service);
    } else {
      findings.obstacle("%s: swarm does not support network_mode %s", service.name, mode);
    }
    if (!mode.equals("host")) {
      service.source.list("ports").forEach(port -> publish(service, port));
    }
    if (!project.isStack()
        && Settings.entries(service.source.at("labels")).keySet().stream()
            .anyMatch(label -> label.startsWith("traefik."))) {
      findings.note(
          "%s: Traefik's swarm provider reads its labels only from deploy.labels", service.name);
    }
  }

  private void join(Draft service) {
    Json declared = service.source.at("networks");
    List<String> keys = new ArrayList<>(declared.texts());
    keys.addAll(declared.fields().keySet());
    Json joined = Json.object();
    boolean hasAliases = false;
    for (String key : keys.isEmpty() ? List.of("default") : keys) {
      String newKey = define(key);
      Set<String> aliases = new LinkedHashSet<>(declared.texts(key, "aliases"));
      aliases.addAll(otherNames(service));
      aliases.remove(service.name);
      hasAliases |= !aliases.isEmpty();
      joined.put(newKey, aliases.isEmpty() ? Json.object() : Map.of("aliases", aliases));
      declared.fields(key).keySet().stream()
          .filter(setting -> !setting.equals("aliases"))
          .forEach(setting ->
              findings.note(
                  "%s: loses what swarm does not support: networks.%s.%s",
                  service.name, key, setting));
    }
    service.target.put("networks", hasAliases ? joined : joined.fields().keySet());
  }

  /** The names besides its own by which Compose lets others reach a service. */
  private List<String> otherNames(Draft service) {
    if (project.isStack()) {
      return List.of();
    }
    Stream<String> linked =
        project.services().values().stream()
            .flatMap(other -> other.texts("links").stream())
            .filter(link -> link.startsWith(service.name + ":"))
            .map(link -> link.substring(service.name.length() + 1));
    return Stream.concat(Stream.of("container_name", "hostname").map(service.source::text), linked)
        .filter(name -> !name.isEmpty())
        .toList();
  }

  /** Returns its key in the stack file. */
  private String define(String key) {
    Json declared = project.model().at("networks", key);
    String name = project.nameOf("networks", key);
    if (project.isExternal("networks", key)) {
      definitions.put(key, Json.object().put("external", true).put("name", name));
      if (!swarm.networks().contains(name) && !name.matches("host|bridge")) {
        findings.obstacle(
            "the external network %s is not one of the swarm; replace it by one from 'docker network create --driver overlay --attachable'",
            name);
      }
    } else if (project.isStack()) {
      definitions.put(key, declared.has() ? declared.copy() : Json.object());
    } else if (declared.text("driver").matches("|bridge|overlay")) {
      String newKey = keyOfOverlay(key);
      definitions.put(newKey, overlay(key, declared));
      return newKey;
    } else {
      findings.obstacle(
          "the network %s has the driver %s, which does not connect servers",
          key, declared.text("driver"));
    }
    return key;
  }

  /**
   * The network has no fixed name, so each stack of this file gets its own. The old network keeps
   * its name and its addresses for the way back.
   */
  private String keyOfOverlay(String key) {
    Set<String> declared = new HashSet<>(project.model().fields("networks").keySet());
    declared.add(key);
    return Names.newKey(
        key,
        "overlay",
        candidate ->
            (!candidate.equals(key) && declared.contains(candidate))
                || declared.stream()
                    .anyMatch(
                        old -> project.nameOf("networks", old).equals(stack + "_" + candidate)));
  }

  private Json overlay(String key, Json declared) {
    Json network = Json.object().put("driver", "overlay").put("attachable", true);
    if (declared.flag("internal")) {
      network.put("internal", true);
    }
    if (swarm.mtu() < DEFAULT_MTU) {
      network.child("driver_opts").put(MTU_OPTION, Long.toString(swarm.mtu()));
    }
    declared.fields().entrySet().stream()
        .filter(
            setting -> !setting.getKey().matches("name|driver|attachable|internal|external|x-.*"))
        .filter(setting -> !setting.getValue().toString().equals("{}"))
        .forEach(
            setting -> findings.note("The network %s loses its setting %s", key, setting.getKey()));
    return network;
  }

  private void publish(Draft service, Json item) {
    Json port = item;
    Matcher parts = SHORT_PORT.matcher(item.text());
    if (parts.matches()) {
      port =
          Json.object()
              .put("host_ip", Json.of(parts.group(1)))
              .put("published", Json.of(parts.group(2)))
              .put("target", parts.group(3))
              .put("protocol", Json.of(parts.group(4)));
    }
    String published = port.text("published");
    if (!port.has("target") || !published.matches("\\d{0,5}")) {
      findings.obstacle(
          "%s: swarm cannot choose a port from a range, as in %s", service.name, item);
      return;
    }
    if (!port.text("host_ip").matches("|0\\.0\\.0\\.0|\\[?::]?")) {
      findings.note(
          "%s: port %s is no longer published, because swarm would open it on all addresses instead of %s",
          service.name, port.text("target"), port.text("host_ip"));
      return;
    }
    Json converted = Json.object().put("target", port.number("target"));
    boolean isTcp = port.text("protocol").matches("|tcp");
    if (!published.isEmpty()) {
      converted.put("published", port.number("published"));
      if (isTcp && swarm.ports().contains(port.number("published"))) {
        findings.obstacle(
            "%s: Trivet's nodes use port %s; publish another", service.name, published);
      }
    }
    if (!isTcp) {
      converted.put("protocol", port.text("protocol"));
    }
    // Like Compose, the host mode keeps the client's address.
    if (!project.isStack() || port.text("mode").equals("host")) {
      converted.put("mode", "host");
      findings.note("%s: its ports are open only on the server that runs it", service.name);
    }
    service.append(converted, "ports");
  }

  /** The keys of the service's networks that span the servers. */
  List<String> overlaysOf(Draft service) {
    Json joined = service.target.at("networks");
    return Stream.concat(joined.texts().stream(), joined.fields().keySet().stream())
        .filter(key -> !definitions.text(key, "name").matches("host|bridge"))
        .toList();
  }

  Json definitions() {
    return definitions;
  }
}

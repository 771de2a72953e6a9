package dev.trivet.installer.copy;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.swarm.LocalMarks;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.adopt.Jobs;
import dev.trivet.installer.restore.Selection;
import dev.trivet.installer.restore.SwarmDefinitions;
import dev.trivet.proto.definitions.DockerObject;
import dev.trivet.proto.definitions.SavedSwarm;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Derives the services, networks, configs and secrets of a copy from those of its stack. It does no
 * I/O.
 *
 * <p>A container whose networks are all internal overlays has no route out, and none to its server:
 * Docker connects it to its gateway bridge only for a network that is not internal (needDefaultGW
 * in libnetwork). A published port, the server's own network, and no network at all each give it
 * one. Before version 26, Docker also forwards its DNS queries from the server's namespace, unless
 * it has name servers of its own (CVE-2024-29018).
 */
final class Isolation {
  /** On each service of a copy, with the name of its stack. */
  static final String COPY_LABEL = "dev.trivet.copy-of";

  /** The variables by which nginx-proxy and its companions route, and order certificates. */
  private static final Pattern ROUTING_VARIABLE =
      Pattern.compile("(VIRTUAL_HOST(_MULTIPORTS)?|LETSENCRYPT_HOST|ACME_HOST)=.*", Pattern.DOTALL);

  /** Docker's defaults, and those that only affect a container's own processes. */
  private static final Pattern HARMLESS_CAPABILITY =
      Pattern.compile(
          "(?i)(CAP_)?(AUDIT_WRITE|CHOWN|DAC_OVERRIDE|FOWNER|FSETID|KILL|MKNOD|NET_BIND_SERVICE|NET_RAW|SETFCAP|SETGID|SETPCAP|SETUID|SYS_CHROOT|IPC_LOCK|SYS_NICE|SYS_PTRACE|SYS_RESOURCE)");

  private static final Set<String> NETWORK_OPTIONS =
      Set.of("com.docker.network.driver.mtu", "encrypted");

  /** For the services that have no network of the swarm. */
  private static final String NO_NETWORK = "none";

  private final SavedSwarm original;
  private final CopyNames names;
  private final Openings openings;
  private final CopyMounts mounts;
  private final Consumer<String> notes;
  private final Map<String, DockerObject> networks = new TreeMap<>();
  private final Map<String, DockerObject> configs = new TreeMap<>();
  private final Map<String, DockerObject> secrets = new TreeMap<>();

  private Isolation(
      SavedSwarm original,
      CopyNames names,
      Openings openings,
      CopyMounts mounts,
      Consumer<String> notes) {
    this.original = original;
    this.names = names;
    this.openings = openings;
    this.mounts = mounts;
    this.notes = notes;
  }

  /** The copy still lacks the relays of its ports. */
  static SavedSwarm of(
      SavedSwarm original,
      CopyNames names,
      Openings openings,
      CopyMounts mounts,
      Consumer<String> notes) {
    List<ServiceSpec> specs = SwarmDefinitions.specsOf(original);
    for (String network : openings.networks()) {
      if (specs.stream().noneMatch(spec -> spec.networks().contains(network))) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "%s does not use the network '%s'".formatted(names.stack(), network));
      }
    }
    Isolation isolation = new Isolation(original, names, openings, mounts, notes);
    SavedSwarm.Builder copy = SavedSwarm.newBuilder();
    for (int i = 0; i < specs.size(); i++) {
      ServiceEditor service = isolation.isolate(specs.get(i));
      copy.addServicesBuilder()
          .setStack(names.copy())
          .addAllSlots(original.getServices(i).getSlotsList())
          .setService(SwarmDefinitions.objectOf(service.spec().name(), service.json()));
    }
    return copy.addAllNetworks(isolation.networks.values())
        .addAllConfigs(isolation.configs.values())
        .addAllSecrets(isolation.secrets.values())
        .build();
  }

  private ServiceEditor isolate(ServiceSpec spec) {
    ServiceEditor service = spec.edit();
    service.moveNetworksToTask();
    service.json().put("Name", names.of(spec.name()));
    Json container = service.container().put("Mounts", mounts.of(spec));
    relabel(spec, service);
    connect(spec, service);
    for (Json reference : container.list("Configs")) {
      reference.put(
          "ConfigName", copyOf(reference.text("ConfigName"), original.getConfigsList(), configs));
    }
    for (Json reference : container.list("Secrets")) {
      reference.put(
          "SecretName", copyOf(reference.text("SecretName"), original.getSecretsList(), secrets));
    }
    List<String> capabilities = new ArrayList<>(container.texts("CapabilityAdd"));
    if (capabilities.removeIf(HARMLESS_CAPABILITY.asMatchPredicate().negate())) {
      container.put("CapabilityAdd", capabilities);
      notes.accept(names.of(spec.name()) + " lacks the capabilities that reach its server");
    }
    Json task = service.json().at("TaskTemplate");
    // Docker itself sends the logs, also from an internal network.
    if (!spec.task().needs().logDriver().matches("json-file|local|none")) {
      task.put("LogDriver", Map.of("Name", "json-file"));
    }
    // The stack may need that room when a server is lost.
    task.child("Resources").remove("Reservations");
    return service;
  }

  /** No list of the labels that proxies and other tools act on is complete, so all others go. */
  private void relabel(ServiceSpec spec, ServiceEditor service) {
    Map<String, String> labels = new TreeMap<>(spec.labels());
    Map<String, String> ofContainer = new TreeMap<>(spec.container().labels());
    if (!openings.keepsLabels()) {
      labels.keySet().retainAll(Set.of(Service.IMAGE_LABEL, Jobs.LABEL));
      ofContainer.clear();
      // Traefik routes to every service by default, and also reads the labels of its image.
      labels.put("traefik.enable", "false");
      ofContainer.put("traefik.enable", "false");
      service
          .container()
          .put(
              "Env",
              spec.container().environment().stream()
                  .filter(ROUTING_VARIABLE.asMatchPredicate().negate())
                  .toList());
    }
    labels.remove(SwarmDefinitions.NO_BACKUP_LABEL);
    labels.putAll(serviceLabels(names, openings));
    ofContainer.putAll(labelsOf(names));
    service.json().put("Labels", labels);
    service.container().put("Labels", ofContainer);
  }

  static Map<String, String> labelsOf(CopyNames names) {
    return Map.of(Selection.STACK_LABEL, names.copy(), COPY_LABEL, names.stack());
  }

  /** A copy need not survive a server, so it raises no alert about that. */
  static Map<String, String> serviceLabels(CopyNames names, Openings openings) {
    Map<String, String> labels = new TreeMap<>(labelsOf(names));
    labels.put(LocalMarks.LABEL, "true");
    if (!openings.isBackedUp()) {
      labels.put(SwarmDefinitions.NO_BACKUP_LABEL, "true");
    }
    return labels;
  }

  private void connect(ServiceSpec spec, ServiceEditor service) {
    List<Json> attachments = new ArrayList<>(service.json().list("TaskTemplate", "Networks"));
    if (attachments.isEmpty()) {
      attachments.add(Json.object().put("Target", NO_NETWORK));
    }
    List<Json> own = new ArrayList<>();
    for (Json attachment : attachments) {
      String network = attachment.text("Target");
      // In a joined network, an alias would take the requests for the stack's service.
      own.add(
          openings.networks().contains(network)
              ? Json.object().put("Target", network)
              : Json.object()
                  .put("Target", copyOfNetwork(network))
                  .put(
                      "Aliases",
                      Stream.concat(attachment.texts("Aliases").stream(), Stream.of(spec.name()))
                          .distinct()
                          .toList()));
    }
    service.json().child("TaskTemplate").put("Networks", own);
    service.json().child("EndpointSpec").remove("Ports");
    if (!openings.isOutbound()
        && spec.networks().stream().noneMatch(openings.networks()::contains)) {
      service.container().child("DNSConfig").put("Nameservers", List.of("127.0.0.1"));
    }
  }

  private String copyOfNetwork(String name) {
    Json saved = find(name, original.getNetworksList()).orElseGet(Json::object);
    Map<String, String> options = saved.textFields("Options");
    options.keySet().retainAll(NETWORK_OPTIONS);
    DockerObject network =
        network(names, names.of(name), !openings.isOutbound() || saved.flag("Internal"), options);
    networks.put(network.getName(), network);
    return network.getName();
  }

  static DockerObject network(
      CopyNames names, String name, boolean isInternal, Map<String, String> options) {
    return SwarmDefinitions.objectOf(
        name,
        Json.object()
            .put("Name", name)
            .put("Driver", "overlay")
            .put("Scope", "swarm")
            .put("CheckDuplicate", true)
            .put("Internal", isInternal)
            .put("Options", options)
            .put("Labels", labelsOf(names)));
  }

  /** Only a backup has the content of secrets. Without that, the copy reads the swarm's. */
  private String copyOf(String name, List<DockerObject> saved, Map<String, DockerObject> copies) {
    return find(name, saved)
        .map(spec -> {
          String copy = names.of(name);
          copies.put(
              copy,
              SwarmDefinitions.objectOf(
                  copy, spec.put("Name", copy).put("Labels", labelsOf(names))));
          return copy;
        })
        .orElse(name);
  }

  private static Optional<Json> find(String name, List<DockerObject> objects) {
    return objects.stream()
        .filter(each -> each.getName().equals(name))
        .findFirst()
        .map(each -> Json.parse(each.getSpec()));
  }
}

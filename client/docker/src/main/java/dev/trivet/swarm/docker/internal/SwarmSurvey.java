package dev.trivet.swarm.docker.internal;

import dev.trivet.proto.internal.services.Mount;
import dev.trivet.proto.internal.services.ServiceSpec;
import dev.trivet.proto.internal.services.Swarm;
import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.Service;
import dev.trivet.swarm.docker.SwarmNode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Describes a swarm's servers and services. The same swarm gives the same bytes. */
public final class SwarmSurvey {
  private static final String MARK = "dev.trivet.local";
  private static final Set<String> YES = Set.of("", "true", "yes", "on", "1");
  private static final Set<String> NO = Set.of("false", "no", "off", "0");

  private static final Pattern OWN_SERVICE =
      Pattern.compile("trivet(_node-\\d+|-driver_agent|-helper-[0-9a-f]{8}|-backups|-standby)");
  private static final String NODE_DATA = "/var/lib/trivet";

  /** The services' share of a report. */
  private static final int MAX_BYTES = 128 << 10;

  private final List<SwarmNode> servers = new ArrayList<>();
  private final List<ServiceSpec> services = new ArrayList<>();

  private SwarmSurvey() {}

  /**
   * Asks a manager.
   *
   * @param manager sends a GET request that must succeed
   */
  public static Swarm of(Function<String, Daemon.Reply> manager) {
    SwarmSurvey survey = new SwarmSurvey();
    Swarm.Builder swarm =
        Swarm.newBuilder().setId(manager.apply("/info").json().text("Swarm", "Cluster", "ID"));
    manager.apply("/nodes").forEach(node -> survey.servers.add(new SwarmNode(node)));
    survey.servers.sort(Comparator.comparing(SwarmNode::hostname).thenComparing(SwarmNode::id));
    for (SwarmNode server : survey.servers) {
      String number = server.label("trivet");
      swarm
          .addServersBuilder()
          .setId(server.id())
          .setHostname(server.hostname())
          .setIsManager(server.isManager())
          .setIsUsable(server.isUsable())
          .setMember(number.matches("[0-9]+") ? "n" + number : "");
    }
    manager.apply("/services").forEach(service -> survey.add(new Service(service)));
    survey.services.sort(Comparator.comparing(ServiceSpec::getName));
    int bytes = 0;
    for (ServiceSpec service : survey.services) {
      if (bytes + service.getSerializedSize() <= MAX_BYTES) {
        bytes += service.getSerializedSize();
        swarm.addServices(service);
      }
    }
    return swarm.setOmittedServices(survey.services.size() - swarm.getServicesCount()).build();
  }

  private void add(Service service) {
    Json spec = service.json().at("Spec");
    boolean isJob = spec.has("Mode", "ReplicatedJob") || spec.has("Mode", "GlobalJob");
    if (isJob || isOwn(service)) {
      return;
    }
    List<String> constraints = spec.texts("TaskTemplate", "Placement", "Constraints");
    ServiceSpec.Builder described =
        ServiceSpec.newBuilder()
            .setId(service.id())
            .setName(service.name())
            .setCreatedMillis(Instant.parse(service.json().text("CreatedAt")).toEpochMilli())
            .setIsGlobal(spec.has("Mode", "Global"))
            .setReplicas(
                Math.clamp(spec.number("Mode", "Replicated", "Replicas"), 0, Integer.MAX_VALUE))
            .setStartsFirst(
                Stream.of("UpdateConfig", "RollbackConfig")
                    .anyMatch(config -> spec.text(config, "Order").equals("start-first")))
            .setLocalImage(localImage(service.image()))
            .setAlwaysRestarts(
                spec.text("TaskTemplate", "RestartPolicy", "Condition").matches("|any")
                    && spec.number("TaskTemplate", "RestartPolicy", "MaxAttempts") == 0)
            .setMaxReplicasPerServer(
                Math.clamp(
                    spec.number("TaskTemplate", "Placement", "MaxReplicas"), 0, Integer.MAX_VALUE))
            .addAllConstraints(constraints);
    for (int index = 0; index < servers.size(); index++) {
      SwarmNode server = servers.get(index);
      if (!constraints.stream().allMatch(constraint -> Constraints.allows(constraint, server))) {
        described.addExcludedServers(index);
      }
    }
    // Compose's "labels" and "deploy.labels" are easily confused, so both count.
    addMarks(described, spec.at("Labels", MARK));
    addMarks(described, service.container().at("Labels", MARK));
    for (Json mount : service.container().list("Mounts")) {
      described.addMounts(describe(mount));
      Json mark = mount.at("VolumeOptions", "Labels", MARK);
      if (mark.has() && YES.contains(mark.text().strip().toLowerCase(Locale.ROOT))) {
        described.addMarkedMounts(path(mount.text("Target")));
      }
    }
    services.add(described.build());
  }

  /** A stack that was deployed by hand may have any name. */
  public static boolean isOwn(Service service) {
    return OWN_SERVICE.matcher(service.name()).matches()
        || (service.container().texts("Args").contains("serve")
            && service.container().list("Mounts").stream()
                .anyMatch(mount -> mount.text("Target").equals(NODE_DATA)));
  }

  private static void addMarks(ServiceSpec.Builder service, Json label) {
    String word = label.text().strip().toLowerCase(Locale.ROOT);
    if (!label.has() || NO.contains(word)) {
      return;
    }
    if (YES.contains(word)) {
      service.setIsMarkedLocal(true);
    } else {
      Stream.of(label.text().split(",", -1))
          .map(String::strip)
          .filter(mark -> !mark.isEmpty())
          .forEach(mark -> service.addMarkedMounts(path(mark)));
    }
  }

  private static Mount describe(Json mount) {
    String type = mount.text("Type");
    // Docker's API takes a mount without a type for a bind mount.
    boolean isBind = type.equals("bind") || type.isEmpty();
    Json driver = mount.at("VolumeOptions", "DriverConfig");
    return Mount.newBuilder()
        .setIsBind(isBind)
        .setSource(path(mount.text("Source")))
        .setTarget(path(mount.text("Target")))
        .setIsReadOnly(mount.flag("ReadOnly"))
        .setDriver(isBind || type.equals("volume") ? driver.text("Name") : type)
        .setIsOffDisk(isOffDisk(driver.at("Options")))
        .build();
  }

  /** Whether the options of a local volume mount something other than a disk of the server. */
  static boolean isOffDisk(Json options) {
    return options.text("type").matches("nfs4?|cifs|smb3|ceph|glusterfs|tmpfs");
  }

  private static String path(String text) {
    return text.replaceFirst("(?<=.)/+$", "");
  }

  /** Swarm adds the digest to the name of an image that it has found in a registry. */
  private static String localImage(String image) {
    if (image.contains("@")) {
      return "";
    }
    String name = image.replaceFirst("^(index\\.)?docker\\.io/", "").replaceFirst("^library/", "");
    if (name.matches("[0-9a-f]{64}")) {
      return "sha256:" + name;
    }
    return name.lastIndexOf(':') > name.lastIndexOf('/') ? name : name + ":latest";
  }
}

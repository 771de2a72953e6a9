package dev.trivet.installer.adopt;

import dev.trivet.client.ByteSize;
import dev.trivet.docker.http.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Converts the settings of a service that concern neither its storage nor its networks. */
final class Settings {
  private static final List<String> TEXTS =
      words("hostname user working_dir stop_signal stop_grace_period");
  private static final List<String> COPIED =
      words(
          "entrypoint command init read_only stdin_open tty cap_add cap_drop dns dns_search ulimits");

  /** Here or in another class. */
  private static final List<String> TRANSLATED =
      words(
          """
          build configs container_name cpus deploy env_file environment extra_hosts healthcheck image
          labels links logging mem_limit mem_reservation network_mode networks pids_limit ports
          profiles restart scale secrets shm_size sysctls tmpfs volumes
          """);

  /** A service that has one of these would not work without it. */
  private static final List<String> ESSENTIAL =
      words(
          """
          cgroup device_cgroup_rules devices gpus ipc models pid post_start pre_start privileged provider
          runtime use_api_socket userns_mode uts volume_driver volumes_from
          """);

  private static final Set<String> HEALTH_CHECK =
      Set.of("test", "interval", "timeout", "retries", "start_period", "disable");
  private static final Set<String> DEPLOY =
      Set.of(
          "mode",
          "endpoint_mode",
          "update_config",
          "rollback_config",
          "restart_policy",
          "placement");

  private final boolean isStack;
  private final Findings findings;

  Settings(boolean isStack, Findings findings) {
    this.isStack = isStack;
    this.findings = findings;
  }

  private static List<String> words(String text) {
    return List.of(text.strip().split("\\s+", -1));
  }

  void convert(Draft service) {
    Json source = service.source;
    Json target = service.target;
    COPIED.stream().filter(source::has).forEach(key -> target.put(key, source.at(key).copy()));
    TEXTS.stream().filter(source::has).forEach(key -> target.put(key, source.text(key)));
    if (source.has("entrypoint") && isEmpty(source.at("entrypoint"))) {
      clearEntrypoint(service);
    }
    Map<String, String> environment = entries(source.at("environment"));
    if (!isStack) {
      // Swarm expands Go templates in variables.
      environment.replaceAll((_, value) -> value.replace("{{", "{{\"{{\"}}"));
    }
    putUnlessEmpty(target, "environment", environment);
    putUnlessEmpty(target, "labels", entries(source.at("labels")));
    putUnlessEmpty(target, "sysctls", entries(source.at("sysctls")));
    if (source.has("logging", "driver")) {
      target.child("logging").put("driver", source.text("logging", "driver"));
    }
    if (source.has("logging", "options")) {
      target.child("logging").put("options", source.textFields("logging", "options"));
    }
    convertHosts(service);
    convertMemoryMounts(service);
    List<String> dropped = new ArrayList<>();
    source
        .fields("healthcheck")
        .forEach((key, value) -> {
          if (HEALTH_CHECK.contains(key)) {
            target.child("healthcheck").put(key, value.copy());
          } else {
            dropped.add("healthcheck." + key);
          }
        });
    convertDeploy(service, dropped);
    nameTheRest(service, dropped);
  }

  /** To swarm, an empty entry point means that of the image. */
  private void clearEntrypoint(Draft service) {
    Json command = service.source.at("command");
    if (isEmpty(command)) {
      findings.obstacle("%s: swarm cannot clear an entrypoint; name the program", service.name);
    }
    service.target.put("entrypoint", command.copy()).remove("command");
  }

  private void convertHosts(Draft service) {
    Json hosts = service.source.at("extra_hosts");
    Stream.concat(
            hosts.texts().stream().map(host -> host.replaceFirst("=", ":")),
            hosts.textFields().entrySet().stream()
                .map(host -> host.getKey() + ":" + host.getValue()))
        .forEach(host -> service.append(host, "extra_hosts"));
    if (hosts.toString().contains("host-gateway")) {
      findings.note("%s: host-gateway means whichever server it runs on", service.name);
    }
  }

  private void convertMemoryMounts(Draft service) {
    Json tmpfs = service.source.at("tmpfs");
    for (String item : tmpfs.text().isEmpty() ? tmpfs.texts() : List.of(tmpfs.text())) {
      String[] parts = item.split("[:,]", -1);
      String size = "";
      for (int i = 1; i < parts.length; i++) {
        if (parts[i].matches("size=\\d+[kmgKMG]?")) {
          size = parts[i].substring("size=".length());
        } else if (!parts[i].matches("rw|noexec|nosuid|nodev")) { // Those are the defaults.
          findings.note("%s: the tmpfs %s loses its option %s", service.name, parts[0], parts[i]);
        }
      }
      service.append(Mount.tmpfs(Mount.normalize(parts[0]), size), "volumes");
    }
    boolean mountsShm =
        service.source.list("volumes").stream()
            .anyMatch(item -> Mount.parse(item).target().equals("/dev/shm"));
    if (service.source.has("shm_size") && !mountsShm) {
      service.append(Mount.tmpfs("/dev/shm", service.source.text("shm_size")), "volumes");
    }
  }

  private void convertDeploy(Draft service, List<String> dropped) {
    Json source = service.source;
    Json deploy = service.target.child("deploy");
    if (!service.isGlobal()) {
      deploy.put("replicas", service.replicas());
    }
    source
        .fields("deploy")
        .forEach((key, value) -> {
          if (DEPLOY.contains(key) && !isEmpty(value)) {
            deploy.put(key, value.copy());
          } else if (!key.matches("replicas|labels|resources") && !isEmpty(value)) {
            dropped.add("deploy." + key);
          }
        });
    for (String config : List.of("update_config", "rollback_config")) {
      if (deploy.has(config, "max_failure_ratio")) {
        deploy
            .at(config)
            .put("max_failure_ratio", Double.valueOf(deploy.text(config, "max_failure_ratio")));
      }
    }
    putUnlessEmpty(deploy, "labels", entries(source.at("deploy", "labels")));
    convertResource(service, "limits", "cpus", "cpus");
    convertResource(service, "limits", "memory", "mem_limit");
    convertResource(service, "limits", "pids", "pids_limit");
    convertResource(service, "reservations", "cpus", "");
    convertResource(service, "reservations", "memory", "mem_reservation");
    Json reservations = source.at("deploy", "resources", "reservations");
    if (reservations.has("generic_resources")) {
      deploy
          .child("resources", "reservations")
          .put("generic_resources", reservations.at("generic_resources"));
    }
    if (reservations.has("devices")) {
      findings.obstacle(
          "%s: swarm does not support deploy.resources.reservations.devices", service.name);
    }
  }

  private static void convertResource(Draft service, String kind, String resource, String older) {
    Json value = service.source.at("deploy", "resources", kind, resource);
    String text = value.has() ? value.text() : service.source.text(older);
    if (!text.isEmpty() && !text.startsWith("-")) {
      Object converted =
          switch (resource) {
            case "pids" -> Long.valueOf(text);
            case "memory" ->
                ByteSize.parse(text) % (1 << 20) == 0 ? (ByteSize.parse(text) >> 20) + "M" : text;
            default -> text;
          };
      service.target.child("deploy", "resources", kind).put(resource, converted);
    }
  }

  private void nameTheRest(Draft service, List<String> dropped) {
    for (Map.Entry<String, Json> setting : service.source.fields().entrySet()) {
      String key = setting.getKey();
      if (key.startsWith("x-")
          || isEmpty(setting.getValue())
          || setting.getValue().text().equals("false")
          || Stream.of(TEXTS, COPIED, TRANSLATED).anyMatch(known -> known.contains(key))) {
        continue;
      }
      // A stack has been running without it.
      if (ESSENTIAL.contains(key) && !isStack) {
        findings.obstacle(
            "%s: swarm does not support %s; remove the setting, or move the service to a project of its own",
            service.name, key);
      } else {
        dropped.add(key);
      }
    }
    if (!dropped.isEmpty()) {
      findings.note(
          "%s: loses what swarm does not support: %s", service.name, String.join(", ", dropped));
    }
    if (dropped.contains("depends_on")) {
      findings.note("Swarm starts all services at once, and restarts those that fail");
    }
  }

  /** A map, or a list of KEY=VALUE. A key without a value is left out. */
  static Map<String, String> entries(Json setting) {
    Map<String, String> entries = entries(setting.texts());
    setting.fields().entrySet().stream()
        .filter(entry -> entry.getValue().has())
        .forEach(entry -> entries.put(entry.getKey(), entry.getValue().text()));
    return entries;
  }

  /** A list of KEY=VALUE. A key without a value is left out. */
  static Map<String, String> entries(List<String> pairs) {
    Map<String, String> entries = new TreeMap<>();
    pairs.stream()
        .map(entry -> entry.split("=", 2))
        .filter(parts -> parts.length == 2)
        .forEach(parts -> entries.put(parts[0], parts[1]));
    return entries;
  }

  private static boolean isEmpty(Json value) {
    return value.text().isEmpty() && value.list().isEmpty() && value.fields().isEmpty();
  }

  private static void putUnlessEmpty(Json object, String key, Map<String, String> entries) {
    if (!entries.isEmpty()) {
      object.put(key, entries);
    }
  }
}

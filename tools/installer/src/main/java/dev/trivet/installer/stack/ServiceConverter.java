package dev.trivet.installer.stack;

import dev.trivet.client.ByteSize;
import dev.trivet.client.Durations;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.Service;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Converts a service of a stack file to the Engine API's form. The result equals that of {@code
 * docker stack deploy}, down to the order of lists and the empty objects, because the swarm
 * restarts a service whose specification differs in any way.
 */
final class ServiceConverter {
  private final Stack stack;
  private final Map<String, String> ids;

  ServiceConverter(Stack stack, Map<String, String> ids) {
    this.stack = stack;
    this.ids = ids;
  }

  Json convert(String name, Json service) {
    Json spec = Json.object().put("Name", stack.scoped(name)).put("Labels", stack.labels());
    spec.put("EndpointSpec", Json.object());
    Json task =
        spec.child("TaskTemplate").put("Resources", Json.object()).put("Placement", Json.object());
    Json container =
        task.child("ContainerSpec").put("Labels", stack.labels()).put("Privileges", Json.object());
    task.put(
        "Networks",
        Stack.networksOf(service).stream()
            .map(network -> Map.of("Target", stack.scoped(network), "Aliases", List.of(name)))
            .toList());
    service
        .fields()
        .forEach((key, value) -> {
          switch (key) {
            case "image" -> {
              container.put("Image", value);
              spec.child("Labels").put(Service.IMAGE_LABEL, value);
            }
            case "entrypoint" -> container.put("Command", value.texts());
            case "command" -> container.put("Args", value.texts());
            case "environment" -> container.put("Env", environment(value));
            case "secrets" -> container.put("Secrets", files("Secret", key, value));
            case "configs" -> container.put("Configs", files("Config", key, value));
            case "volumes" ->
                container.put("Mounts", value.texts().stream().map(this::mount).toList());
            case "healthcheck" -> container.put("Healthcheck", healthCheck(value));
            case "stop_grace_period" -> container.put("StopGracePeriod", nanos(value));
            case "logging" ->
                task.put("LogDriver", rename(value, "driver=Name", "options=Options"));
            case "ports" -> spec.child("EndpointSpec").put("Ports", ports(value));
            case "deploy" -> value.fields().forEach((part, setting) -> deploy(spec, part, setting));
            case "networks" -> {}
            default -> throw unsupported(key);
          }
        });
    return spec;
  }

  private static void deploy(Json spec, String key, Json value) {
    Json task = spec.child("TaskTemplate");
    switch (key) {
      case "mode" -> spec.child("Mode", value.text().equals("global") ? "Global" : "Replicated");
      case "replicas" -> spec.child("Mode", "Replicated").put("Replicas", value);
      case "endpoint_mode" -> spec.child("EndpointSpec").put("Mode", value);
      case "restart_policy" ->
          task.put("RestartPolicy", rename(value, "condition=Condition", "delay=Delay"));
      case "update_config" -> spec.put("UpdateConfig", updatePolicy(value));
      case "rollback_config" -> spec.put("RollbackConfig", updatePolicy(value));
      case "placement" ->
          task.put(
              "Placement",
              rename(value, "constraints=Constraints", "max_replicas_per_node=MaxReplicas"));
      case "resources" -> task.put("Resources", resources(value));
      default -> throw unsupported(key);
    }
  }

  private static Json resources(Json value) {
    Json resources = rename(value, "limits=Limits", "reservations=Reservations");
    resources
        .fields()
        .forEach((key, amounts) -> resources.put(key, rename(amounts, "memory=MemoryBytes")));
    return resources;
  }

  private static Json updatePolicy(Json value) {
    Json policy =
        rename(
            value,
            "parallelism=Parallelism",
            "order=Order",
            "failure_action=FailureAction",
            "monitor=Monitor",
            "delay=Delay");
    return policy.has("Parallelism") ? policy : policy.put("Parallelism", 1);
  }

  private static Json healthCheck(Json value) {
    return rename(
        value,
        "test=Test",
        "interval=Interval",
        "timeout=Timeout",
        "retries=Retries",
        "start_period=StartPeriod");
  }

  private static List<String> environment(Json value) {
    return value.fields().entrySet().stream()
        .map(entry -> entry.getKey() + "=" + entry.getValue().text())
        .sorted()
        .toList();
  }

  private static List<Json> ports(Json value) {
    return value.list().stream()
        .map(port ->
            rename(port, "target=TargetPort", "published=PublishedPort", "mode=PublishMode"))
        // A variable's value is text.
        .map(port -> port.put("PublishedPort", port.number("PublishedPort")))
        .sorted(Comparator.comparingLong(port -> port.number("PublishedPort")))
        .toList();
  }

  private List<Json> files(String kind, String section, Json value) {
    List<Json> files = new ArrayList<>();
    for (Json entry : value.list()) {
      Json file =
          rename(entry, "source=Source", "target=Name", "mode=Mode")
              .put("UID", "0")
              .put("GID", "0");
      String name = stack.nameOf(section, file.text("Source"));
      file.remove("Source");
      String id = ids.get(name);
      if (id == null) {
        throw ErrorCode.CHECK_FAILED.exception(
            "the stack needs " + name + ", which is not among the swarm's " + section);
      }
      files.add(
          Json.object()
              .put("File", file.has("Mode") ? file : file.put("Mode", 0444))
              .put(kind + "ID", id)
              .put(kind + "Name", name));
    }
    files.sort(Comparator.comparing(file -> file.text(kind + "Name")));
    return files;
  }

  private Json mount(String text) {
    String[] parts = text.split(":", -1);
    if (parts.length != 2) {
      throw unsupported(text);
    }
    Json mount = Json.object().put("Target", parts[1]);
    return parts[0].startsWith("/")
        ? mount.put("Type", "bind").put("Source", parts[0])
        : mount
            .put("Type", "volume")
            .put("Source", stack.nameOf("volumes", parts[0]))
            .put("VolumeOptions", Map.of("Labels", stack.labels()));
  }

  /** Copies an object by rules of the form {@code compose_key=ApiKey}, and converts units. */
  private static Json rename(Json object, String... rules) {
    Json renamed = Json.object();
    object
        .fields()
        .forEach((key, value) -> {
          String rule =
              Stream.of(rules)
                  .filter(each -> each.startsWith(key + "="))
                  .findFirst()
                  .orElseThrow(() -> unsupported(key));
          renamed.put(
              rule.substring(key.length() + 1),
              switch (key) {
                case "delay", "monitor", "interval", "timeout", "start_period" -> nanos(value);
                case "memory" -> ByteSize.parse(value.text());
                default -> value;
              });
        });
    return renamed;
  }

  private static long nanos(Json duration) {
    return Durations.parse(duration.text()).toNanos();
  }

  private static TrivetException unsupported(String key) {
    return ErrorCode.INVALID_ARGUMENT.exception(
        "the installer does not support '%s' in a stack file; deploy that file with 'docker stack deploy'"
            .formatted(key));
  }
}

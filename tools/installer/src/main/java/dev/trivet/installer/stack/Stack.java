package dev.trivet.installer.stack;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.docker.http.Json;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** A stack file with its variables filled in. */
public final class Stack {
  /** The label by which {@code docker stack} finds a stack's objects. */
  public static final String LABEL = "com.docker.stack.namespace";

  private final String name;
  private final Json compose;

  Stack(String name, Json compose) {
    this.name = name;
    this.compose = compose;
  }

  /** The request that creates each network. */
  public List<Json> networks() {
    Set<String> used = new TreeSet<>();
    compose.fields("services").values().forEach(service -> used.addAll(networksOf(service)));
    return used.stream()
        .map(network ->
            Json.object()
                .put("Name", scoped(network))
                .put("Driver", "overlay")
                .put("Options", compose.fields("networks", network, "driver_opts"))
                .put("CheckDuplicate", true)
                .put("Labels", labels()))
        .toList();
  }

  /** The request that creates a config whose content is a template. */
  public Json config(String configName, String content) {
    return Json.object()
        .put("Name", configName)
        .put("Labels", labels())
        .put("Data", Base64.getEncoder().encodeToString(content.getBytes(UTF_8)))
        .put("Templating", Map.of("Name", "golang"));
  }

  /**
   * The request that creates each service.
   *
   * @param ids the ids of the swarm's secrets and configs, by name
   */
  public List<Json> services(Map<String, String> ids) {
    ServiceConverter converter = new ServiceConverter(this, ids);
    return compose.fields("services").entrySet().stream()
        .map(service -> converter.convert(service.getKey(), service.getValue()))
        .toList();
  }

  static List<String> networksOf(Json service) {
    return service.has("networks") ? service.texts("networks") : List.of("default");
  }

  Json labels() {
    return Json.object().put(LABEL, name);
  }

  String scoped(String key) {
    return name + "_" + key;
  }

  /** The swarm's name for an entry of the section "secrets", "configs" or "volumes". */
  String nameOf(String section, String key) {
    return compose.has(section, key, "name") ? compose.text(section, key, "name") : scoped(key);
  }
}

package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;

/**
 * Adds the required fields to a response, so that a test states only those that matter to it. JSON
 * may be written without quotes.
 */
public final class PartialResponses {
  private static final String TIME = "'2020-01-01T00:00:00Z'";
  private static final String MOUNTS = "Mounts: [{Destination: '/data', RW: true}]";
  private static final String SERVICE =
      """
      {ID: id, Version: {Index: 1}, CreatedAt: %1$s, UpdatedAt: %1$s,
       Spec: {Name: name, Mode: {}, TaskTemplate: {ContainerSpec: {Image: image}}}}\
      """
          .formatted(TIME);
  private static final String TASK =
      "{ID: id, CreatedAt: %s, DesiredState: running, Status: {State: running}, Spec: {}}"
          .formatted(TIME);
  private static final String NODE =
      """
      {ID: id, Version: {Index: 1}, Spec: {Role: worker, Availability: active},
       Status: {State: ready}}\
      """;
  private static final String INFO =
      """
      {Name: host, ServerVersion: '28.0.0', OSType: linux, Architecture: x86_64,
       MemTotal: 2147483648, SystemTime: %s, DockerRootDir: '/var/lib/docker',
       Swarm: {LocalNodeState: inactive, NodeID: '', ControlAvailable: false}}\
      """
          .formatted(TIME);
  private static final String CONTAINER =
      """
      {Id: id, Name: '/name', Image: image, Path: sh, Config: {Image: image}, %s,
       State: {Status: created, Running: false, Restarting: false, ExitCode: 0, StartedAt: %s}}\
      """
          .formatted(MOUNTS, TIME);
  private static final String VOLUME = "{Name: name, Driver: local, Mountpoint: ''}";
  private static final String IMAGE = "{Id: id}";

  private PartialResponses() {}

  /** Returns a complete copy of the response to a GET request, whose path may have a query. */
  public static Json complete(String path, Json response) {
    String route = path.replaceFirst("\\?.*", "").replaceFirst("^(/\\w+)/(?!json$).+", "$1/NAME");
    return fill(
        response,
        switch (route) {
          case "/info" -> INFO;
          case "/swarm" -> "{Version: {Index: 1}, Spec: {}, JoinTokens: {Manager: m, Worker: w}}";
          case "/services", "/services/NAME" -> SERVICE;
          case "/tasks" -> TASK;
          case "/nodes", "/nodes/NAME" -> NODE;
          case "/containers/json" -> "{Id: id, State: running, " + MOUNTS + "}";
          case "/containers/NAME" -> CONTAINER;
          case "/volumes" -> "{Volumes: [" + VOLUME + "]}";
          case "/volumes/NAME" -> VOLUME;
          case "/images/json", "/images/NAME" -> IMAGE;
          case "/configs", "/configs/NAME" -> "{ID: id, Version: {Index: 1}, Spec: {Data: ''}}";
          case "/networks", "/networks/NAME" -> "{Id: id, Name: name}";
          case "/plugins/NAME" -> "{Enabled: false}";
          default -> "{}";
        });
  }

  public static Service service(Json partial) {
    return Service.parse(fill(partial, SERVICE));
  }

  public static Service serviceWithSpec(Json spec) {
    return service(Json.object().put("Spec", spec));
  }

  public static Task task(Json partial) {
    return Task.parse(fill(partial, TASK));
  }

  public static SwarmNode node(Json partial) {
    return SwarmNode.parse(fill(partial, NODE));
  }

  public static DockerInfo info(Json partial) {
    return DockerInfo.parse(fill(partial, INFO));
  }

  public static DockerContainer container(Json partial) {
    return DockerContainer.parse(fill(partial, CONTAINER));
  }

  public static DockerImage image(Json partial) {
    return DockerImage.parse(fill(partial, IMAGE));
  }

  private static Json fill(Json partial, String required) {
    Json copy = partial.copy();
    fillInPlace(copy, Json.parse(required));
    return copy;
  }

  /** A list among the required fields is not added. Its one item has the fields of each item. */
  private static void fillInPlace(Json value, Json required) {
    if (value.element().isJsonArray()) {
      Json item = required.list().isEmpty() ? required : required.list().getFirst();
      value.list().forEach(each -> fillInPlace(each, item));
    } else if (value.element().isJsonObject()) {
      required
          .fields()
          .forEach((name, field) -> {
            if (!value.has(name) && field.list().isEmpty()) {
              value.put(name, field.element().isJsonObject() ? Json.object() : field);
            }
            fillInPlace(value.at(name), field);
          });
    }
  }
}

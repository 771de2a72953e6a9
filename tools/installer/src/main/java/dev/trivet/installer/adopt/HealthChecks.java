package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Json;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the health checks that Compose only reports, while swarm would kill their containers. */
final class HealthChecks {
  /** What precedes a host's name in a URL, and in the commands of common clients. */
  private static final String BEFORE_HOST =
      "(://([^/@\\s]*@)?|\\s-h\\s*|--host[=\\s]+|\\bnc(\\s+-\\w+)*\\s+)";

  private HealthChecks() {}

  static void check(Draft service, Findings findings) {
    if (service.containers.stream().anyMatch(each -> each.inspected().state().isUnhealthy())) {
      findings.obstacle(
          "%s: its container is unhealthy, and swarm would restart it for ever; repair or disable the health check",
          service.name);
    }
    String command = commandOf(service);
    namesOf(service)
        .filter(name ->
            Pattern.compile(BEFORE_HOST + Pattern.quote(name) + "(?![\\w.-])")
                .matcher(command)
                .find())
        .forEach(name ->
            findings.obstacle(
                "%s: its health check uses the name %s, which swarm resolves only once the check has passed; use localhost",
                service.name, name));
  }

  private static String commandOf(Draft service) {
    Json check = service.source.at("healthcheck");
    if (check.flag("disable")) {
      return "";
    }
    if (check.has("test")) {
      return check.text("test") + String.join(" ", check.texts("test"));
    }
    return String.join(" ", service.image == null ? List.of() : service.image.healthCheck());
  }

  /** A container finds its own host name in /etc/hosts. */
  private static Stream<String> namesOf(Draft service) {
    Stream<String> aliases =
        service.source.fields("networks").values().stream()
            .flatMap(network -> network.texts("aliases").stream());
    return Stream.concat(Stream.of(service.name, service.source.text("container_name")), aliases)
        .filter(name -> !name.isEmpty() && !name.equals(service.source.text("hostname")));
  }
}

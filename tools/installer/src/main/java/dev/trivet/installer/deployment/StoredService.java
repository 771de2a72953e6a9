package dev.trivet.installer.deployment;

import dev.trivet.docker.model.Service;
import dev.trivet.proto.definitions.StoredCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * What a repository's service runs, with the content of its secrets.
 *
 * @param password of its user in the cluster; empty if it has none
 */
public record StoredService(StoredCommand command, String password) {
  public static final String PASSWORD_OPTION = "password-file";

  /** Each cluster gives the service its own. */
  private static final Set<String> LOGIN_OPTIONS = Set.of("user", PASSWORD_OPTION, "cacert");

  /** Empty if the swarm has no such service. */
  public static Optional<StoredService> read(SwarmSession session, RepositoryServices.Kind kind) {
    return Optional.ofNullable(session.swarm().findService(kind.serviceName()))
        .map(service -> of(session, service));
  }

  private static StoredService of(SwarmSession session, Service service) {
    StoredCommand.Builder command = StoredCommand.newBuilder();
    Map<String, String> secretsByOption = new TreeMap<>();
    for (String word : service.container().arguments()) {
      String option = word.startsWith("--") ? word.substring(2).split("=", 2)[0] : "";
      if (LOGIN_OPTIONS.contains(option)) {
        continue;
      }
      if (service.secret(option).isEmpty()) {
        command.addArguments(word);
      } else {
        secretsByOption.put(option, service.secret(option));
      }
    }
    List<String> names = new ArrayList<>(secretsByOption.values());
    names.add(service.secret(PASSWORD_OPTION));
    Map<String, String> contents =
        SecretReader.read(session, Image.of(service).orAnyOn(session.manager()), names);
    secretsByOption.forEach(
        (option, name) -> command.putFiles(option, contents.getOrDefault(name, "")));
    return new StoredService(
        command.build(), contents.getOrDefault(service.secret(PASSWORD_OPTION), ""));
  }

  @Override
  public String toString() {
    return command.getArgumentsList().toString();
  }
}

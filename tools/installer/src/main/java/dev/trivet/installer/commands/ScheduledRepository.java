package dev.trivet.installer.commands;

import dev.trivet.docker.model.Service;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.RepositoryServices.Kind;
import dev.trivet.installer.deployment.SecretReader;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.proto.definitions.RecoveryFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The repository of {@code trivet swarm backup}, so that a manager needs no copy of its keys.
 *
 * @param arguments the repository's options that name no file
 * @param files by the name of an option, the content of the file that it names
 */
public record ScheduledRepository(List<String> arguments, Map<String, String> files) {
  private static final String OPTIONS = "--(repo[a-z-]*|region|access-key-id|secret-key-file)=.*";

  /** Empty if the swarm has no such service. */
  public static Optional<ScheduledRepository> read(SwarmSession session) {
    return session.swarm().services().stream()
        .filter(service -> service.name().equals(Kind.BACKUP.serviceName()))
        .findFirst()
        .map(service -> of(session, service));
  }

  /** The repository of a recovery file. */
  public static ScheduledRepository of(RecoveryFile file) {
    return new ScheduledRepository(
        file.getBackupCommandList().stream()
            .filter(word -> word.matches(OPTIONS) && !word.startsWith("--repo-bandwidth="))
            .toList(),
        file.getBackupFilesMap());
  }

  private static ScheduledRepository of(SwarmSession session, Service service) {
    List<String> arguments = new ArrayList<>();
    Map<String, String> secrets = new TreeMap<>();
    for (String argument : service.container().arguments()) {
      if (argument.matches(OPTIONS)) {
        String option = argument.substring("--".length(), argument.indexOf('='));
        if (!service.secret(option).isEmpty()) {
          secrets.put(option, service.secret(option));
        } else if (!option.equals("repo-bandwidth")) {
          arguments.add(argument);
        }
      }
    }
    Map<String, String> contents =
        SecretReader.read(session, Image.of(service).orAnyOn(session.manager()), secrets.values());
    secrets.replaceAll((_, name) -> contents.getOrDefault(name, ""));
    return new ScheduledRepository(arguments, secrets);
  }

  /**
   * Writes {@code backup.env}, whose variables give a shell's commands this repository, and the
   * files that they name. Only their owner can read them.
   */
  public Path writeVariables(Path clientDirectory) {
    Path directory = clientDirectory.toAbsolutePath();
    Map<String, String> variables = new TreeMap<>();
    for (String argument : arguments) {
      int equals = argument.indexOf('=');
      variables.put(
          variableOf(argument.substring("--".length(), equals)), argument.substring(equals + 1));
    }
    files.forEach((option, content) ->
        variables.put(
            variableOf(option),
            option.equals("secret-key-file")
                ? content
                : ClientConfiguration.writePrivate(directory.resolve(option), content).toString()));
    return ClientConfiguration.writePrivate(
        directory.resolve("backup.env"), ClientConfiguration.exports(variables));
  }

  /** Trivet's own variables for an access key would override the AWS ones that are set later. */
  private static String variableOf(String option) {
    return switch (option) {
      case "access-key-id" -> "AWS_ACCESS_KEY_ID";
      case "secret-key-file" -> "AWS_SECRET_ACCESS_KEY";
      default -> "TRIVET_" + option.toUpperCase(Locale.ROOT).replace('-', '_');
    };
  }

  @Override
  public String toString() {
    return arguments.toString();
  }
}

package dev.trivet.installer.commands;

import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Account;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Credentials;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.RepositoryServices;
import dev.trivet.installer.deployment.SecretReader;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSchedules;
import dev.trivet.installer.deployment.SwarmSession;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * {@code trivet swarm login}: writes the client configuration from the swarm's secrets. It needs
 * only this manager and the swarm's quorum, and changes neither the swarm nor the cluster.
 */
public final class ManagerLogin {
  private ManagerLogin() {}

  /** Returns the settings file. */
  public static Path run(SwarmSession session) {
    Deployment deployment = Deployment.require(session);
    Credentials credentials = Credentials.read(session, deployment);
    Optional<Account> login = workingLogin(session, deployment, credentials);
    String id = Secrets.current(Secrets.S3_ID, deployment.secrets());
    String key = Secrets.current(Secrets.S3_KEY, deployment.secrets());
    Map<String, String> s3 =
        SecretReader.read(
            session, Image.of(deployment.anyNode()).orAnyOn(session.manager()), List.of(id, key));
    Path settings = writeLogin(session, deployment, credentials, login.orElse(null));
    if (s3.size() == 2) {
      var _ =
          ClientConfiguration.writeS3(
              settings,
              nearestHost(session, deployment),
              deployment.s3Port(),
              s3.getOrDefault(id, ""),
              s3.getOrDefault(key, ""));
    }
    SwarmSchedules schedules = SwarmSchedules.read(session);
    if (schedules.byName().isEmpty()) {
      // An uninstallation leaves the secrets of the service.
      noteRepositories(session, deployment.secrets());
    } else {
      var _ = writeRepositories(session, schedules, deployment.secrets());
    }
    return settings;
  }

  /**
   * Gives this manager's commands the repositories, and returns {@code backup.env}.
   *
   * @param secrets the names of the swarm's, from no later than the schedules
   */
  public static Path writeRepositories(
      SwarmSession session, SwarmSchedules schedules, Set<String> secrets) {
    Path variables = ScheduledRepository.writeAll(schedules, session.options().clientDirectory());
    noteRepositories(session, secrets);
    return variables;
  }

  private static void noteRepositories(SwarmSession session, Set<String> secrets) {
    new ClientConfiguration(session.options().clientDirectory())
        .noteFetched(RepositoryServices.Kind.BACKUP.serviceName() + ".", secrets);
  }

  static Path writeLogin(
      SwarmSession session,
      Deployment deployment,
      Credentials credentials,
      @Nullable Account login) {
    ClientConfiguration files = new ClientConfiguration(session.options().clientDirectory());
    Path settings = files.write(deployment.hosts(), credentials.ca(), login);
    credentials.browserCa().ifPresent(ca -> ClientConfiguration.writeBrowserCa(settings, ca));
    files.noteFetched(Secrets.ROOT_PASSWORD, settled(credentials.rootPasswords(), login));
    return settings;
  }

  /** All but the secrets that are newer than the password in force, whose change may yet follow. */
  static List<String> settled(SequencedMap<String, String> passwords, @Nullable Account login) {
    List<String> fromWorking =
        passwords.entrySet().stream()
            .dropWhile(each -> !new Account("root", each.getValue()).equals(login))
            .map(Map.Entry::getKey)
            .toList();
    return fromWorking.isEmpty() ? List.copyOf(passwords.keySet()) : fromWorking;
  }

  /** The configuration is needed most when the cluster is in trouble, so that is no failure. */
  private static Optional<Account> workingLogin(
      SwarmSession session, Deployment deployment, Credentials credentials) {
    try (ClusterConnection cluster =
        new ClusterConnection(session, deployment.hosts(), credentials)) {
      try {
        return cluster.logIn() ? cluster.login() : Optional.empty();
      } catch (TrivetException e) {
        if (!Steps.isTransient(e.code())) {
          throw e;
        }
        session.progress().say("warning: the password could not be checked: " + e.getMessage());
        // Of several, the oldest makes the next command ask again which one is in force.
        return credentials.rootPasswords().size() > 1
            ? Optional.of(new Account("root", credentials.rootPasswords().lastEntry().getValue()))
            : cluster.login();
      }
    }
  }

  /** That of this manager's node, or else of any node whose server is up. */
  private static String nearestHost(SwarmSession session, Deployment deployment) {
    String own = session.managerId();
    List<SwarmNode> up = deployment.servers().stream().filter(server -> !server.isDown()).toList();
    return up.stream()
        .filter(server -> server.id().equals(own))
        .flatMap(server -> deployment.numberOn(server).stream())
        .findFirst()
        .or(() -> up.stream().flatMap(server -> deployment.numberOn(server).stream()).findFirst())
        .map(deployment::host)
        .orElseGet(() -> deployment.hosts().getFirst());
  }
}

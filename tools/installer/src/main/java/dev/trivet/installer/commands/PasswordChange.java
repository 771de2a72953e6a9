package dev.trivet.installer.commands;

import dev.trivet.docker.model.Service;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Account;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Credentials;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Drivers;
import dev.trivet.installer.deployment.HelperTask;
import dev.trivet.installer.deployment.Nodes;
import dev.trivet.installer.deployment.RepositoryServices;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.StoredService;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.List;
import java.util.Optional;

/**
 * {@code trivet swarm passwd}: changes a password in the cluster and in each place where the swarm
 * holds it. The new one is in a secret before it is in force, and the old secrets go last, so an
 * interruption leaves the working one in the swarm. A second run starts with another new secret.
 */
public final class PasswordChange {
  private static final String ROOT = "root";
  private static final String DRIVER_FILE = "password";

  private final SwarmSession session;
  private final Deployment deployment;
  private final Secrets secrets;
  private final String password;

  private PasswordChange(SwarmSession session, String password) {
    this.session = session;
    this.deployment = Deployment.require(session);
    this.secrets = new Secrets(session);
    this.password = password;
  }

  /** Throws INVALID_ARGUMENT for a user whose password the swarm does not hold. */
  public static void run(SwarmSession session, String user, String password) {
    PasswordChange change = new PasswordChange(session, password);
    Service agent = change.deployment.agent();
    String driver = agent == null ? "" : agent.variable("TRIVET_USER");
    if (user.equals(ROOT) && driver.equals(ROOT)) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the volume driver logs in as root, so its mounts would stop; give it a user of its own first");
    }
    if (user.equals(ROOT)) {
      change.ofRoot();
    } else if (agent != null && !driver.isEmpty() && user.equals(driver)) {
      change.ofDriver(user, agent);
    } else {
      change.ofService(user, driver);
    }
  }

  private void ofRoot() {
    Credentials former = checkedCredentials();
    String secret = secrets.createNext(Secrets.ROOT_PASSWORD, password);
    Credentials credentials = former.withRootPassword(secret, password);
    Account root = new Account(ROOT, password);
    session.progress().say("change root's password");
    session
        .progress()
        .await(
            "root's new password works",
            () -> {
              // A new connection tries the new password first, so it also settles a lost response.
              try (ClusterConnection cluster = connect(credentials)) {
                if (cluster.logIn() && cluster.login().equals(Optional.of(root))) {
                  return List.of();
                }
                cluster.client().access().changePassword(ROOT, password);
                return List.of("it has just been set");
              }
            });
    session
        .progress()
        .say("wrote " + ManagerLogin.writeLogin(session, deployment, credentials, root));
    try (ClusterConnection cluster = connect(credentials)) {
      // A node that starts while authentication is off would bring the old password back.
      new Nodes(session, cluster)
          .roll("with " + secret, secrets.using(Deployment.ROOT_PASSWORD_FILE, secret));
    } catch (TrivetException e) {
      throw e.code()
          .exception(
              "root has its new password, but not every node has the new secret: %s. Run the command again"
                  .formatted(e.getMessage()),
              e);
    }
    removeBefore(Secrets.ROOT_PASSWORD, secret);
  }

  /**
   * The new drivers start first, while the old ones serve. They take over once their password is in
   * force.
   */
  private void ofDriver(String user, Service agent) {
    if (agent.secret(DRIVER_FILE).isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the service "
              + Deployment.AGENT
              + " has no secret that is mounted as '"
              + DRIVER_FILE
              + "'");
    }
    Credentials credentials = checkedCredentials();
    Drivers drivers = new Drivers(session);
    drivers
        .states()
        .forEach((server, state) -> {
          if (Drivers.isServing(state) && !state.equals(Drivers.READY)) {
            throw ErrorCode.CHECK_FAILED.exception(
                "the volume driver on %s cannot take a new password without ending its mounts: %s"
                    .formatted(server, state));
          }
        });
    String secret = secrets.createNext(Secrets.DRIVER_PASSWORD, password);
    session
        .progress()
        .change(
            "give the volume drivers the new password",
            () -> session.swarm().update(Deployment.AGENT, secrets.using(DRIVER_FILE, secret)));
    drivers.awaitStart();
    try (ClusterConnection cluster = connect(credentials)) {
      session.progress().say("change the password of the user " + user);
      session
          .progress()
          .retry(
              "the cluster has the new password",
              () -> {
                var _ = cluster.logIn();
                cluster.client().access().changePassword(user, password);
              });
    }
    drivers.await(_ -> true);
    removeBefore(Secrets.DRIVER_PASSWORD, secret);
  }

  private void ofService(String user, String driver) {
    for (RepositoryServices.Kind kind : RepositoryServices.Kind.values()) {
      Optional<StoredService> stored =
          user.equals(kind.serviceName()) ? StoredService.read(session, kind) : Optional.empty();
      if (stored.isPresent() && !stored.get().password().isEmpty()) {
        new RepositorySetup(session, kind).start(stored.get().command(), password);
        return;
      }
    }
    throw ErrorCode.INVALID_ARGUMENT.exception(
        "the swarm holds no password of '%s', only those of root%s and of its backup or standby service; use 'trivet user passwd'"
            .formatted(user, driver.isEmpty() ? "" : ", " + driver));
  }

  /** Shows that the change can be made, before a secret is created for it. */
  private Credentials checkedCredentials() {
    HelperTask.removeAbandoned(session);
    Credentials credentials = Credentials.read(session, deployment);
    try (ClusterConnection cluster = connect(credentials)) {
      new Nodes(session, cluster).awaitLogin();
      if (!cluster.logIn()) {
        throw ErrorCode.CHECK_FAILED.exception("authentication is off, so no password is in use");
      }
    }
    return credentials;
  }

  private ClusterConnection connect(Credentials credentials) {
    return new ClusterConnection(session, deployment.hosts(), credentials);
  }

  private void removeBefore(String kind, String secret) {
    for (String used : secrets.removeBefore(kind, secret)) {
      session
          .progress()
          .say(
              "warning: a service still uses "
                  + used
                  + ", whose password no longer works; give it "
                  + secret);
    }
  }
}

package dev.trivet.installer.deployment;

import dev.trivet.client.TrivetClient;
import dev.trivet.client.Volumes;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.http.SshTunnel;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.pem.PemFiles;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.log.VolumeRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A client of the deployed cluster. It logs in with the root password in the swarm, or with the
 * operator's login if the swarm has none or an outdated one. If the manager is reached by ssh, so
 * are the nodes, whose ports are usually closed to the operator's machine.
 */
public final class ClusterConnection implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private final List<String> endpoints;
  private final String ca;
  private final Deque<Account> logins = new ArrayDeque<>();
  private final @Nullable SshTunnel tunnel;
  private @Nullable TrivetClient client;

  public ClusterConnection(SwarmSession session, List<String> hosts, Credentials credentials) {
    List<String> direct = hosts.stream().map(host -> host + ":" + Deployment.CLIENT_PORT).toList();
    boolean fitsTunnel =
        credentials.certificates().stream()
            .allMatch(certificate -> PemFiles.names(certificate).contains("127.0.0.1"));
    this.tunnel =
        session.options().manager() instanceof DaemonAddress.Ssh ssh && fitsTunnel
            ? SshTunnel.open(ssh, direct)
            : null;
    this.endpoints = tunnel == null ? direct : tunnel.endpoints();
    this.ca = credentials.ca();
    credentials
        .rootPasswords()
        .values()
        .forEach(password -> logins.add(new Account("root", password)));
    Optional.ofNullable(session.options().login()).ifPresent(logins::add);
  }

  /** For all nodes of a deployment, with the credentials in its swarm. */
  public ClusterConnection(SwarmSession session, Deployment deployment) {
    this(session, deployment.hosts(), Credentials.read(session, deployment));
  }

  /** Connects to the cluster of the session's swarm, as root. */
  public static ClusterConnection loggedIn(SwarmSession session) {
    ClusterConnection cluster = new ClusterConnection(session, Deployment.require(session));
    try {
      var _ = cluster.logIn();
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  public TrivetClient client() {
    if (client == null) {
      TrivetClient.Builder builder = TrivetClient.builder(endpoints).deadline(TIMEOUT);
      login().ifPresent(login -> builder.user(login.user(), login.password()));
      client = trusting(builder, ca).connect();
    }
    return client;
  }

  /** The login in use; after {@link #logIn}, one that works. */
  public Optional<Account> login() {
    return Optional.ofNullable(logins.peek());
  }

  /**
   * Checks that the cluster accepts this client as root, which needs a leader.
   *
   * @return whether authentication is on
   */
  public boolean logIn() {
    try {
      var _ = client().access().users();
      return client().access().isEnabled();
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.AUTH_FAILED && logins.size() > 1) {
        logins.remove();
        disconnect();
        return logIn();
      }
      if (Set.of(ErrorCode.AUTH_FAILED, ErrorCode.USER_EMPTY, ErrorCode.PERMISSION_DENIED)
          .contains(e.code())) {
        throw e.code()
            .exception(
                "the swarm does not hold a valid root password"
                    + login()
                        .map(last -> ", and the last login tried was that of user '" + last + "'")
                        .orElse("")
                    + "; name a user with the root role by --user and --password-file, with which 'trivet swarm passwd root' also repairs this ("
                    + e.getMessage()
                    + ")",
                e);
      }
      throw e;
    }
  }

  public ClusterStatusResponse status() {
    return client().cluster().status();
  }

  /** Empty if the cluster has no such volume. */
  public static Optional<VolumeRecord> findVolume(Volumes volumes, String name) {
    try {
      return Optional.of(volumes.get(name));
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.VOLUME_NOT_FOUND) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Makes a client trust the CAs in a PEM text, unless that is empty. */
  public static TrivetClient.Builder trusting(TrivetClient.Builder builder, String ca) {
    if (ca.isEmpty()) {
      return builder;
    }
    try {
      Path file = Files.createTempFile("trivet-ca", ".pem");
      try {
        return builder.trust(Files.writeString(file, ca));
      } finally {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot write the CA certificate to a temporary file: " + e, e);
    }
  }

  private void disconnect() {
    if (client != null) {
      client.close();
      client = null;
    }
  }

  @Override
  public void close() {
    disconnect();
    if (tunnel != null) {
      tunnel.close();
    }
  }
}

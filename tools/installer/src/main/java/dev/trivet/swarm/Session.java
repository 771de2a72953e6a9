package dev.trivet.swarm;

import dev.trivet.swarm.docker.DaemonAddress;
import dev.trivet.swarm.internal.Account;
import dev.trivet.swarm.internal.SwarmSession;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The connections to Docker that an operation uses. They are opened on first use. */
public final class Session implements AutoCloseable {
  /**
   * How to reach Docker and the cluster.
   *
   * @param daemons by a server's address or host name; the others are reached by ssh
   * @param sshUser empty for ssh's default
   * @param login for a cluster whose root password is not in the swarm
   * @param clientDirectory where the client configuration goes
   */
  public record Options(
      DaemonAddress manager,
      Map<String, DaemonAddress> daemons,
      String sshUser,
      @Nullable Login login,
      Path clientDirectory) {}

  private final SwarmSession session;

  public Session(Options options, Progress progress) {
    Login login = options.login();
    this.session =
        new SwarmSession(
            new SwarmSession.Options(
                options.manager(),
                options.daemons(),
                options.sshUser(),
                login == null ? null : new Account(login.user(), login.password()),
                options.clientDirectory()),
            progress.steps());
  }

  /** For Trivet's own commands. The returned type may change in any release. */
  public SwarmSession internal() {
    return session;
  }

  @Override
  public void close() {
    session.close();
  }
}

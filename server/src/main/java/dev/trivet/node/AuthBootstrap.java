package dev.trivet.node;

import static dev.trivet.node.BootstrapServer.get;

import com.google.common.base.Suppliers;
import dev.trivet.api.auth.Passwords;
import dev.trivet.api.edge.Statuses;
import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.log.AddUser;
import dev.trivet.proto.log.ChangePassword;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.HashedPassword;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.auth.AccessRules;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns authentication on before a node serves its first client.
 *
 * <p>All nodes may do this at once. They propose ordinary commands without a user, which the state
 * machine rejects once authentication is on. So a late or repeated command changes nothing.
 */
final class AuthBootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(AuthBootstrap.class);
  private static final String ROOT = "root";

  private final CommandLog log;
  private final Supplier<AccessRules> rules;

  AuthBootstrap(CommandLog log, Supplier<AccessRules> rules) {
    this.log = log;
    this.rules = rules;
  }

  /**
   * Blocks until this node's own state has authentication on. Meanwhile the client port serves only
   * health checks.
   *
   * @param fatal ends the wait with the node's fatal error
   */
  void await(NodeOptions options, String password, Future<Throwable> fatal)
      throws IOException, InterruptedException {
    if (isEnabled()) {
      return;
    }
    LOG.info("serving no client until authentication is on");
    try (Passwords passwords = Passwords.configured()) {
      // A node that is only replaying its log must not spend its CPU time on this.
      Supplier<Future<HashedPassword>> hash = Suppliers.memoize(() -> passwords.hash(password));
      BootstrapServer.retryUntil(
          this::isEnabled, "authentication is on", () -> enable(hash), options, fatal);
    }
  }

  private boolean isEnabled() {
    AccessRules current = rules.get();
    return current.isEnabled() && !current.equals(AccessRules.CLOSED);
  }

  private void enable(Supplier<Future<HashedPassword>> password)
      throws ExecutionException, TimeoutException, InterruptedException {
    // A node that is only catching up has nothing to propose.
    var _ = get(log.readBarrier());
    if (isEnabled()) {
      return;
    }
    HashedPassword hash = get(password.get());
    for (Command.Builder command :
        List.of(
            Command.newBuilder().setAddUser(AddUser.newBuilder().setName(ROOT).setPassword(hash)),
            // Any client could have created root while authentication was off.
            Command.newBuilder()
                .setChangePassword(ChangePassword.newBuilder().setName(ROOT).setPassword(hash)),
            Command.newBuilder()
                .setGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT)),
            Command.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()))) {
      Outcome outcome = get(log.propose(command.build())).outcome();
      if (outcome.hasRefusal() && !command.hasAddUser()) {
        throw new ExecutionException(Statuses.ofRejection(outcome.getRefusal()));
      }
    }
    LOG.info("enabled authentication, with root's password from --root-password-file");
  }
}

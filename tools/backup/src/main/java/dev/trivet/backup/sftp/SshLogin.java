package dev.trivet.backup.sftp;

import com.google.common.base.Throwables;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import java.io.IOException;
import java.security.KeyPair;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.sshd.client.SshClient;
import org.apache.sshd.client.auth.UserAuthFactory;
import org.apache.sshd.client.auth.keyboard.UserAuthKeyboardInteractiveFactory;
import org.apache.sshd.client.auth.password.UserAuthPasswordFactory;
import org.apache.sshd.client.auth.pubkey.PublicKeyAuthenticationReporter;
import org.apache.sshd.client.auth.pubkey.UserAuthPublicKeyFactory;
import org.apache.sshd.client.config.hosts.HostConfigEntryResolver;
import org.apache.sshd.client.session.ClientSession;
import org.apache.sshd.common.SshConstants;
import org.apache.sshd.common.SshException;
import org.apache.sshd.common.keyprovider.KeyIdentityProvider;
import org.apache.sshd.core.CoreModuleProperties;
import org.apache.sshd.sftp.SftpModuleProperties;

/**
 * Connects to one SSH server and logs in. It reads nothing from {@code ~/.ssh}. One thread at a
 * time may connect.
 */
final class SshLogin implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern NO_ALGORITHM =
      Pattern.compile("Unable to negotiate key exchange for ([^(]*)\\(.* / server: (.*)\\)");

  /** The server has closed a new connection at once, as OpenSSH does beyond MaxStartups. */
  static final class TurnedAway extends IOException {
    private static final long serialVersionUID = 1;

    TurnedAway(IOException detail) {
      super(
          "the server closed the connection before the login; it has too many connections, blocks this address, or is no SSH server");
      addSuppressed(detail);
    }
  }

  private final SftpLocation server;
  private final SshIdentity identity;
  private final SshClient client = SshClient.setUpDefaultClient();

  // The library's threads write these during a login.
  private volatile String hostKeyProblem = "";
  private volatile String furtherMethods = "";

  /** Throws INVALID_ARGUMENT if the private key cannot be read. */
  SshLogin(SftpLocation server, SshCredentials credentials, Duration stall) {
    this.server = server;
    this.identity = SshIdentity.of(credentials);
    verifyHostBy(new KnownHostKeys(server, credentials.knownHosts()));
    offerIdentity();
    // The JVM has hardware support for AES, but not for the library's ChaCha20.
    client.setCipherFactories(
        client.getCipherFactories().stream()
            .sorted(Comparator.comparing(cipher -> !cipher.getName().contains("-gcm")))
            .toList());
    client.setHostConfigEntryResolver(HostConfigEntryResolver.EMPTY);
    CoreModuleProperties.NIO_WORKERS.set(client, 2);
    CoreModuleProperties.TCP_NODELAY.set(client, true);
    // Also limits the wait for each response.
    CoreModuleProperties.IDLE_TIMEOUT.set(client, stall.multipliedBy(2));
    SftpModuleProperties.SFTP_CHANNEL_OPEN_TIMEOUT.set(client, TIMEOUT);
  }

  private void verifyHostBy(KnownHostKeys known) {
    // As in ssh, the key of an invalid certificate is then checked like any other.
    CoreModuleProperties.ABORT_ON_INVALID_CERTIFICATE.set(client, false);
    client.setServerKeyVerifier((_, _, key) -> {
      String problem = known.problemWith(key);
      hostKeyProblem = problem;
      return problem.isEmpty();
    });
    client.setSignatureFactories(
        client.getSignatureFactories().stream()
            .sorted(Comparator.comparingInt(signature -> known.rankOf(signature.getName())))
            .toList());
  }

  /** A method that cannot succeed would count towards MaxAuthTries, and towards a ban. */
  private void offerIdentity() {
    List<UserAuthFactory> methods = new ArrayList<>();
    client.setKeyIdentityProvider(KeyIdentityProvider.wrapKeyPairs(identity.keys()));
    if (!identity.keys().isEmpty()) {
      methods.add(UserAuthPublicKeyFactory.INSTANCE);
    }
    if (identity.keys().isEmpty() || !identity.password().isEmpty()) {
      client.addPasswordIdentity(identity.password());
      methods.add(UserAuthPasswordFactory.INSTANCE);
      methods.add(UserAuthKeyboardInteractiveFactory.INSTANCE);
    }
    client.setUserAuthFactories(methods);
    client.setPublicKeyAuthenticationReporter(
        new PublicKeyAuthenticationReporter() {
          @Override
          public void signalAuthenticationFailure(
              ClientSession session,
              String service,
              KeyPair key,
              boolean isPartialSuccess,
              List<String> serverMethods) {
            if (isPartialSuccess) {
              furtherMethods = String.join(" or ", serverMethods);
            }
          }
        });
  }

  /** Throws REPOSITORY_UNUSABLE where another attempt would end alike. */
  ClientSession connect() throws IOException {
    if (!client.isStarted()) {
      client.start();
    }
    hostKeyProblem = "";
    furtherMethods = "";
    ClientSession session;
    try {
      session =
          client.connect(server.user(), server.host(), server.port()).verify(TIMEOUT).getSession();
    } catch (IOException e) {
      throw isReset(e) ? new TurnedAway(e) : e;
    }
    try {
      session.auth().verify(TIMEOUT);
      return session;
    } catch (IOException | IllegalStateException e) {
      var _ = session.close(true);
      String problem = problemOf(e);
      if (!problem.isEmpty()) {
        throw ErrorCode.REPOSITORY_UNUSABLE.exception(FileErrors.shortLine(problem), e);
      }
      IOException failure = e instanceof IOException io ? io : new IOException(e.getMessage(), e);
      boolean isSilent = Throwables.getRootCause(e) instanceof TimeoutException;
      throw session.getServerVersion() == null && !isSilent ? new TurnedAway(failure) : failure;
    }
  }

  private static boolean isReset(IOException failure) {
    Throwable cause = Throwables.getRootCause(failure);
    return cause instanceof IOException
        && String.valueOf(cause.getMessage()).matches("Connection reset.*|Broken pipe");
  }

  /** Empty if the failure may be temporary. */
  private String problemOf(Exception failure) {
    if (!hostKeyProblem.isEmpty()) {
      return hostKeyProblem;
    }
    String message = String.valueOf(failure.getMessage());
    Matcher algorithms = NO_ALGORITHM.matcher(message);
    if (algorithms.find()) {
      return "%s allows only %s that Trivet lacks: %s"
          .formatted(server.host(), algorithms.group(1).strip(), algorithms.group(2));
    }
    boolean isRejected =
        failure instanceof SshException ssh
            && ssh.getDisconnectCode()
                == SshConstants.SSH2_DISCONNECT_NO_MORE_AUTH_METHODS_AVAILABLE;
    if (!isRejected && !message.contains("Too many authentication failures")) {
      return "";
    }
    if (!furtherMethods.isEmpty()) {
      return "%s accepted the key of %s, but the login also needs %s; a key without a passphrase can be combined with the password in --repo-ssh-password-file"
          .formatted(server.host(), server.user(), furtherMethods);
    }
    return "%s rejected the key or password of %s%s"
        .formatted(
            server.host(),
            server.user(),
            identity.hasExpiredCertificate() ? "; the key's certificate is not valid now" : "");
  }

  @Override
  public void close() {
    client.stop();
  }
}

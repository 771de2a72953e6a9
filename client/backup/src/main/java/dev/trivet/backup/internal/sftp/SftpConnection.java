package dev.trivet.backup.internal.sftp;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.apache.sshd.client.SshClient;
import org.apache.sshd.client.config.hosts.HostConfigEntryResolver;
import org.apache.sshd.client.session.ClientSession;
import org.apache.sshd.common.NamedResource;
import org.apache.sshd.common.SshConstants;
import org.apache.sshd.common.SshException;
import org.apache.sshd.common.config.keys.FilePasswordProvider;
import org.apache.sshd.common.keyprovider.KeyIdentityProvider;
import org.apache.sshd.common.util.security.SecurityUtils;
import org.apache.sshd.core.CoreModuleProperties;
import org.apache.sshd.sftp.SftpModuleProperties;
import org.apache.sshd.sftp.client.SftpClient;
import org.apache.sshd.sftp.client.SftpClientFactory;
import org.apache.sshd.sftp.common.SftpException;
import org.jspecify.annotations.Nullable;

/**
 * One SSH connection with a few SFTP channels. It is opened on first use, and again if it is lost.
 * It reads nothing from {@code ~/.ssh}. Thread-safe.
 */
final class SftpConnection implements AutoCloseable {
  /** OpenSSH allows ten by default. */
  private static final int MAX_CHANNELS = 8;

  private static final int ATTEMPTS = 6;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Work on a channel that no other thread uses. It is repeated if the connection is lost. */
  interface Request<T> {
    T run(SftpClient sftp) throws IOException;
  }

  private final SftpLocation server;
  private final SshClient client = SshClient.setUpDefaultClient();
  private final Semaphore permits = new Semaphore(MAX_CHANNELS, true);

  @GuardedBy("this") private final Deque<SftpClient> idle = new ArrayDeque<>();

  @GuardedBy("this") private @Nullable ClientSession session;

  private volatile String hostKeyProblem = "";

  /** Until then a failure is more likely a mistake than an outage, and is not retried. */
  private volatile boolean hasConnected;

  SftpConnection(SftpLocation server, SshCredentials credentials) {
    this.server = server;
    KnownHostKeys known = new KnownHostKeys(server, credentials.knownHosts());
    client.setServerKeyVerifier(
        (_, _, key) -> {
          String problem = known.problemWith(key);
          hostKeyProblem = problem;
          return problem.isEmpty();
        });
    client.setSignatureFactories(preferring(client.getSignatureFactories(), known::hasKeyFor));
    // The JVM has hardware support for AES, but not for the library's ChaCha20.
    client.setCipherFactories(
        preferring(client.getCipherFactories(), name -> name.contains("-gcm")));
    client.setHostConfigEntryResolver(HostConfigEntryResolver.EMPTY);
    client.setKeyIdentityProvider(KeyIdentityProvider.EMPTY_KEYS_PROVIDER);
    if (credentials.privateKey().isEmpty()) {
      client.addPasswordIdentity(credentials.password());
    } else {
      client.addPublicKeyIdentity(keyOf(credentials));
    }
    CoreModuleProperties.NIO_WORKERS.set(client, 2);
    CoreModuleProperties.TCP_NODELAY.set(client, true);
    // Also limits the wait for each response.
    CoreModuleProperties.IDLE_TIMEOUT.set(client, TIMEOUT.multipliedBy(2));
    SftpModuleProperties.SFTP_CHANNEL_OPEN_TIMEOUT.set(client, TIMEOUT);
  }

  private static <T extends NamedResource> List<T> preferring(
      List<T> algorithms, Predicate<String> isPreferred) {
    return algorithms.stream()
        .sorted(Comparator.comparing(each -> !isPreferred.test(each.getName())))
        .toList();
  }

  private static KeyPair keyOf(SshCredentials credentials) {
    String problem =
        "--repo-ssh-key is not a private key, or needs its passphrase in --repo-ssh-password-file";
    try {
      Iterable<KeyPair> keys =
          SecurityUtils.loadKeyPairIdentities(
              null,
              NamedResource.ofName("the key"),
              new ByteArrayInputStream(credentials.privateKey().getBytes(UTF_8)),
              FilePasswordProvider.of(credentials.password()));
      if (keys != null && keys.iterator().hasNext()) {
        return keys.iterator().next();
      }
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(problem, e);
    }
    throw ErrorCode.INVALID_ARGUMENT.exception(problem);
  }

  /** An {@link SftpException} is the server's response, and is not retried. */
  <T> T call(Request<T> request) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return callOnce(request);
      } catch (IOException e) {
        if (e instanceof SftpException
            || !hasConnected
            || attempt == ATTEMPTS
            || Thread.currentThread().isInterrupted()) {
          throw e;
        }
        LockSupport.parkNanos(Duration.ofMillis(250L << attempt).toNanos());
      }
    }
  }

  <T> T callOnce(Request<T> request) throws IOException {
    permits.acquireUninterruptibly();
    SftpClient sftp = null;
    boolean isReusable = false;
    try {
      sftp = borrow();
      T result = request.run(sftp);
      isReusable = true;
      return result;
    } catch (IllegalStateException e) {
      // The library reports some uses of a closed channel in this way.
      throw new IOException(e.getMessage(), e);
    } finally {
      if (sftp != null) {
        giveBack(sftp, isReusable);
      }
      permits.release();
    }
  }

  private synchronized SftpClient borrow() throws IOException {
    idle.removeIf(each -> !each.isOpen());
    if (!idle.isEmpty()) {
      return idle.pop();
    }
    if (session == null || !session.isOpen()) {
      session = connect();
    }
    try {
      SftpClient sftp = SftpClientFactory.instance().createSftpClient(session, 3);
      hasConnected = true;
      return sftp;
    } catch (IOException e) {
      var _ = session.close(true);
      throw e;
    }
  }

  private synchronized void giveBack(SftpClient sftp, boolean isReusable) {
    if (isReusable) {
      idle.push(sftp);
    } else {
      var _ = sftp.getClientChannel().close(false);
    }
  }

  private ClientSession connect() throws IOException {
    if (!client.isStarted()) {
      client.start();
    }
    hostKeyProblem = "";
    ClientSession opened =
        client.connect(server.user(), server.host(), server.port()).verify(TIMEOUT).getSession();
    try {
      opened.auth().verify(TIMEOUT);
      return opened;
    } catch (IOException e) {
      var _ = opened.close(true);
      if (!hostKeyProblem.isEmpty()) {
        throw ErrorCode.REPOSITORY_UNUSABLE.exception(hostKeyProblem, e);
      }
      if (e instanceof SshException ssh
          && ssh.getDisconnectCode()
              == SshConstants.SSH2_DISCONNECT_NO_MORE_AUTH_METHODS_AVAILABLE) {
        throw ErrorCode.REPOSITORY_UNUSABLE.exception(
            server.host() + " rejected the key or password of " + server.user(), e);
      }
      throw e;
    }
  }

  @Override
  public void close() {
    client.stop();
  }
}

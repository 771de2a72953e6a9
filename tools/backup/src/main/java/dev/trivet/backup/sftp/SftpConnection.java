package dev.trivet.backup.sftp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.backup.format.Retries;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.apache.sshd.client.session.ClientSession;
import org.apache.sshd.sftp.client.SftpClient;
import org.apache.sshd.sftp.client.SftpClientFactory;
import org.apache.sshd.sftp.common.SftpException;
import org.jspecify.annotations.Nullable;

/**
 * One SSH connection with a few SFTP channels. It is opened on first use, and again if it is lost.
 *
 * <p>OpenSSH serves a channel's requests one after another, so each concurrent request gets its own
 * channel. Once the server has rejected one, they share those that it allows. Thread-safe.
 */
final class SftpConnection implements AutoCloseable {
  /** OpenSSH allows ten channels by default. */
  private static final int MAX_REQUESTS = 8;

  /** Work on a channel. It is repeated if the connection is lost. */
  interface Request<T> {
    T run(SftpClient sftp) throws IOException;
  }

  private static final class Channel {
    final SftpClient sftp;

    /** Guarded by the connection. */
    int requests;

    Channel(SftpClient sftp) {
      this.sftp = sftp;
    }
  }

  private final SftpLocation server;
  private final SshLogin login;
  private final Retries retries;
  private final Semaphore permits = new Semaphore(MAX_REQUESTS, true);

  @GuardedBy("this") private final List<Channel> channels = new ArrayList<>();

  @GuardedBy("this") private int maxChannels = MAX_REQUESTS;

  @GuardedBy("this") private @Nullable ClientSession session;

  /** Until then a failure is more likely a mistake than an outage, and is not retried. */
  private volatile boolean hasConnected;

  SftpConnection(SftpLocation server, SshCredentials credentials, Retries retries) {
    this.server = server;
    this.retries = retries;
    this.login = new SshLogin(server, credentials, retries.limits().stall());
  }

  /** An {@link SftpException} is the server's response, and is not retried. */
  <T> T call(Request<T> request) throws IOException {
    for (Retries.Backoff backoff = retries.begin(); ; ) {
      try {
        T result = callOnce(request);
        retries.noteSuccess();
        return result;
      } catch (IOException e) {
        if (e instanceof SftpException
            || !(hasConnected || e instanceof SshLogin.TurnedAway)
            || !backoff.await("the connection to " + server.host() + " fails")) {
          throw e;
        }
      }
    }
  }

  <T> T callOnce(Request<T> request) throws IOException {
    permits.acquireUninterruptibly();
    try {
      Channel channel = borrow();
      try {
        return request.run(channel.sftp);
      } catch (SocketTimeoutException e) {
        // A channel that has stalled stays so.
        abandon(channel);
        throw e;
      } catch (SftpException | InterruptedIOException e) {
        throw e;
      } catch (IOException e) {
        abandon(channel);
        throw e;
      } catch (IllegalStateException e) {
        // The library reports some uses of a closed channel in this way.
        abandon(channel);
        throw new IOException(e.getMessage(), e);
      } finally {
        giveBack(channel);
      }
    } finally {
      permits.release();
    }
  }

  private synchronized Channel borrow() throws IOException {
    if (session == null || !session.isOpen()) {
      channels.clear();
      session = login.connect();
    }
    channels.removeIf(each -> !each.sftp.isOpen());
    if (channels.size() < maxChannels && channels.stream().allMatch(each -> each.requests > 0)) {
      addChannel(session);
    }
    Channel channel =
        channels.stream().min(Comparator.comparingInt(each -> each.requests)).orElseThrow();
    channel.requests++;
    return channel;
  }

  @GuardedBy("this") private void addChannel(ClientSession open) throws IOException {
    try {
      channels.add(new Channel(SftpClientFactory.instance().createSftpClient(open, 3)));
      hasConnected = true;
    } catch (IOException | IllegalStateException e) {
      if (!channels.isEmpty()) {
        maxChannels = channels.size();
        return;
      }
      var _ = open.close(true);
      if (hasConnected) {
        throw new IOException("the server did not start SFTP again", e);
      }
      throw ErrorCode.REPOSITORY_UNUSABLE.exception(
          "%s accepted the login of %s, but did not start SFTP; check its Subsystem, ForceCommand and the owner of its ChrootDirectory, and that the account's shell prints nothing"
              .formatted(server.host(), server.user()),
          e);
    }
  }

  /** A server may still count a channel that was just closed, so the next one needs a new login. */
  private static void abandon(Channel channel) {
    var _ = channel.sftp.getClientSession().close(true);
  }

  private synchronized void giveBack(Channel channel) {
    assert channel.requests > 0 : "a channel was returned twice";
    channel.requests--;
  }

  @Override
  public void close() {
    login.close();
  }
}

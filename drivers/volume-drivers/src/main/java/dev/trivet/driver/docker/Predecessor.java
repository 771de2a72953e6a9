package dev.trivet.driver.docker;

import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The process that serves the plugin socket when a driver starts: the keeper, or another driver.
 */
final class Predecessor {
  /** The field of the yield call that allows a driver to hand over its mounts. */
  static final String TAKE_OVER = "TakeOver";

  private static final Logger LOG = LoggerFactory.getLogger(Predecessor.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration BACKOFF = Duration.ofSeconds(5);
  private static final String ACCEPTED = "{\"Err\":\"\"}";

  private Predecessor() {}

  /**
   * Returns once no process serves the socket.
   *
   * @param takesOver whether to replace a running driver. It is asked only when this one can use
   *     the cluster, so wrong settings never end a working mount
   * @param check throws if this driver's settings are wrong
   * @throws TrivetException INVALID_ARGUMENT if a driver serves it that is not to be replaced
   */
  static void displace(Path socket, boolean takesOver, TrivetClient client, Runnable check) {
    if (!DriverPaths.isServed(socket) || ask(socket, false).equals(ACCEPTED)) {
      return;
    }
    if (!takesOver) {
      throw ErrorCode.INVALID_ARGUMENT.exception("another process is listening on " + socket);
    }
    while (DriverPaths.isServed(socket)) {
      String obstacle;
      try {
        // With this password, the running driver does not even pause when it becomes the valid one.
        var _ = post(socket, CredentialOffer.CALL, CredentialOffer.encode(client, false));
        check.run();
        var _ = post(socket, CredentialOffer.CALL, CredentialOffer.encode(client, true));
        obstacle = ask(socket, true);
      } catch (TrivetException e) {
        obstacle = e.getMessage();
      }
      if (ACCEPTED.equals(obstacle)) {
        return;
      }
      LOG.warn("cannot take over from the running driver yet: {}", obstacle);
      try {
        Thread.sleep(BACKOFF);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw ErrorCode.STOPPING.exception("the volume driver is stopping", e);
      }
    }
  }

  private static String ask(Path socket, boolean takesOver) {
    return post(socket, DriverPaths.YIELD_CALL, Json.object().put(TAKE_OVER, takesOver));
  }

  private static String post(Path socket, String call, Json body) {
    try {
      Daemon driver = Daemon.connectingEachTime(socket, TIMEOUT);
      return driver.send("POST", call, body).json().toString();
    } catch (TrivetException e) {
      return "the call %s failed: %s".formatted(call, e.getCause());
    }
  }
}

package dev.trivet.testcontainers.internal;

import com.github.dockerjava.api.exception.NotFoundException;
import com.google.common.base.Throwables;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.ContainerLaunchException;
import org.testcontainers.containers.ContainerState;
import org.testcontainers.utility.DockerImageName;

/** Starts containers, and waits for their nodes. */
public final class Startup {
  public static final DockerImageName IMAGE = DockerImageName.parse("trivet:0.8.0");
  public static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final int HTTP_TIMEOUT_MILLIS = 5000;
  private static final int PORT_ATTEMPTS = 5;
  private static final Pattern PORT_TAKEN =
      Pattern.compile(
          "(?i)port is already allocated|address already in use|ports are not available");

  private Startup() {}

  /** On Docker Hub, a name without a slash would be an official image, which Trivet's is not. */
  public static boolean isLocal(DockerImageName image) {
    return !image.getUnversionedPart().contains("/");
  }

  /** Fails with instructions if a local image is missing. */
  public static void requireImage(DockerImageName image) {
    if (!isLocal(image)) {
      return;
    }
    String name = image.asCanonicalNameString();
    try {
      DockerClientFactory.instance().client().inspectImageCmd(name).exec();
    } catch (NotFoundException e) {
      throw new ContainerLaunchException(
          "Docker has no image %s: run 'docker build -t %s .' in Trivet's checkout"
              .formatted(name, name),
          e);
    }
  }

  /** Cleans up after a failed start, and repeats it if one of its ports was taken. */
  public static void withFreePorts(Runnable start, Runnable cleanUp) {
    for (int attempt = 1; ; attempt++) {
      try {
        start.run();
        return;
      } catch (RuntimeException e) {
        cleanUp.run();
        if (attempt == PORT_ATTEMPTS
            || Throwables.getCausalChain(e).stream()
                .noneMatch(cause -> PORT_TAKEN.matcher(cause.toString()).find())) {
          throw e;
        }
      }
    }
  }

  /** Waits until a node serves requests. Fails at once, with its log, if it has exited. */
  public static void awaitReady(ContainerState container, NodeAddress address, Duration timeout) {
    await(
        "the node at " + address.endpoint(),
        timeout,
        () -> {
          if (!container.isRunning()) {
            throw new ContainerLaunchException("the node has exited:\n" + container.getLogs());
          }
          return readinessProblem(address);
        });
  }

  private static String readinessProblem(NodeAddress address) {
    try {
      URL page = URI.create("http://" + address.endpoint() + "/readyz").toURL();
      HttpURLConnection connection = (HttpURLConnection) page.openConnection(Proxy.NO_PROXY);
      try {
        connection.setConnectTimeout(HTTP_TIMEOUT_MILLIS);
        connection.setReadTimeout(HTTP_TIMEOUT_MILLIS);
        int status = connection.getResponseCode();
        return status == HttpURLConnection.HTTP_OK ? "" : "/readyz has the status " + status;
      } finally {
        connection.disconnect();
      }
    } catch (IOException e) {
      return e.toString();
    }
  }

  /**
   * Polls until there is no problem. A failed request counts as one.
   *
   * @throws IllegalStateException with the last problem, after the timeout or an interrupt
   */
  public static void await(String subject, Duration timeout, Supplier<String> problem) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      String found;
      try {
        found = problem.get();
      } catch (TrivetException e) {
        found = e.toString();
      }
      if (found.isEmpty()) {
        return;
      }
      if (System.nanoTime() - deadline >= 0) {
        throw new IllegalStateException(
            "gave up waiting for %s after %d s: %s".formatted(subject, timeout.toSeconds(), found));
      }
      try {
        Thread.sleep(POLL_INTERVAL);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException(
            "interrupted while waiting for " + subject + ": " + found, e);
      }
    }
  }
}

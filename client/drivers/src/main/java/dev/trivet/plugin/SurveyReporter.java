package dev.trivet.plugin;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.internal.DriverRole;
import dev.trivet.proto.internal.services.ServerReport;
import dev.trivet.proto.internal.services.ServicesGrpc;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.function.Supplier;
import java.util.zip.GZIPInputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the cluster each report that the agent writes on this server's services, with the volumes
 * for which spares wait. Volumes do not depend on it, and a cluster that rejects a report is asked
 * again later. Confined to one thread.
 */
final class SurveyReporter {
  private static final Logger LOG = LoggerFactory.getLogger(SurveyReporter.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration INTERVAL_AFTER_FAILURE = Duration.ofSeconds(30);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** The agent writes every five minutes, so an older file is that of one that has stopped. */
  private static final Duration MAX_AGE = Duration.ofMinutes(10);

  private final Path file;
  private final Supplier<List<String>> awaitedVolumes;
  private final ServicesGrpc.ServicesBlockingStub services;

  /** The time of the file that the cluster has accepted. */
  private Instant sent = Instant.EPOCH;

  private List<String> sentAwaited = List.of();
  private boolean hasWarned;

  SurveyReporter(Path file, Supplier<List<String>> awaitedVolumes, Channel channel) {
    this.awaitedVolumes = awaitedVolumes;
    this.file = file;
    this.services = ServicesGrpc.newBlockingStub(channel);
  }

  /** Runs until the thread is interrupted. */
  void run() {
    try {
      while (true) {
        Thread.sleep(sendIfNew() ? INTERVAL : INTERVAL_AFTER_FAILURE);
      }
    } catch (InterruptedException _) {
      // The plugin was closed.
    }
  }

  /** Returns false if the cluster did not accept the report. */
  private boolean sendIfNew() {
    try {
      Instant written = Files.getLastModifiedTime(file).toInstant();
      List<String> awaited = awaitedVolumes.get();
      if (!(written.equals(sent) && awaited.equals(sentAwaited))
          && written.plus(MAX_AGE).isAfter(Instant.now())) {
        var _ =
            services
                .withDeadlineAfter(TIMEOUT)
                .report(read().toBuilder().addAllAwaitedVolumes(awaited).build());
        sent = written;
        sentAwaited = awaited;
      }
      return true;
    } catch (IOException _) {
      // There is no agent, or it is writing the file.
      return true;
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.PERMISSION_DENIED && !hasWarned) {
        hasWarned = true;
        LOG.warn(
            getMarker("SurveyReporter.denied"),
            "the swarm's services are not checked until the driver's user has the role {}",
            DriverRole.NAME);
      }
      return false;
    }
  }

  private ServerReport read() throws IOException {
    try (InputStream encoded = Files.newInputStream(file);
        InputStream content = new GZIPInputStream(Base64.getDecoder().wrap(encoded))) {
      return ServerReport.parseFrom(content.readAllBytes());
    }
  }
}

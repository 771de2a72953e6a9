package dev.trivet.plugin.agent;

import dev.trivet.proto.internal.services.ServerReport;
import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.internal.ServerSurvey;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.function.BooleanSupplier;
import java.util.zip.GZIPOutputStream;

/**
 * Writes the file from which the driver reports this server and its swarm to the cluster. The agent
 * has too little memory for a connection of its own.
 *
 * <p>Confined to its own thread, because a manager without a leader keeps requests waiting.
 */
final class SurveyFile {
  private static final Duration INTERVAL = Duration.ofSeconds(15);

  /** The cluster ignores a report after twenty minutes. */
  private static final Duration REPEAT = Duration.ofMinutes(5);

  /** The installer finds the agent's state in its last ten lines. */
  private static final int MAX_LOGGED_FAILURES = 3;

  private final DockerEngine engine;
  private final InstantSource clock;
  private final Instant started;
  private String written = "";
  private Instant writtenAt = Instant.EPOCH;

  SurveyFile(DockerEngine engine, InstantSource clock) {
    this.engine = engine;
    this.clock = clock;
    this.started = clock.instant();
  }

  /** Runs until the thread is interrupted. */
  void run(BooleanSupplier isDriverReady) {
    int failures = 0;
    try {
      while (true) {
        boolean isReady = isDriverReady.getAsBoolean();
        try {
          if (isReady) {
            update();
          }
        } catch (IOException | RuntimeException e) {
          if (++failures <= MAX_LOGGED_FAILURES) {
            System.out.println("service-check: will try again: " + e.getMessage());
          }
        }
        Thread.sleep(isReady ? INTERVAL : Duration.ofSeconds(1));
      }
    } catch (InterruptedException _) {
      // The agent ends.
    }
  }

  /** Writes the file if its content has changed, or if the last report is getting old. */
  void update() throws IOException {
    ServerReport.Builder report = ServerSurvey.of(this::fetch);
    if (report == null) {
      return;
    }
    String content = encode(report.setAgentStartedMillis(started.toEpochMilli()).build());
    Instant now = clock.instant();
    if (!content.equals(written) || Duration.between(writtenAt, now).abs().compareTo(REPEAT) >= 0) {
      WorkloadFile.write(engine, DriverContainer.paths().surveyFile(), content);
      written = content;
      writtenAt = now;
    }
  }

  private Daemon.Reply fetch(String path) {
    try {
      return engine.fetch(path);
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  /** The checksum of gzip also tells the driver that it has read a half-written file. */
  private static String encode(ServerReport report) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream compressed = new GZIPOutputStream(bytes)) {
      report.writeTo(compressed);
    }
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }
}

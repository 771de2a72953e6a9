package dev.trivet.driver.docker.agent;

import dev.trivet.common.DriverRole;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.swarm.LocalImages;
import dev.trivet.docker.swarm.ServerSurvey;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.services.ServerReport;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports this server and its swarm to the cluster, with the volumes for which spares wait. Volumes
 * do not depend on it. Confined to one thread.
 */
final class SurveyReporter {
  /** How often to call {@link #report}. A change of the spares is reported this soon. */
  static final Duration INTERVAL = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(SurveyReporter.class);
  private static final Duration SURVEY_INTERVAL = Duration.ofSeconds(15);

  /** The cluster ignores a report after twenty minutes. */
  private static final Duration REPEAT = Duration.ofMinutes(5);

  private final DockerApi docker;
  private final Supplier<ServerReport> driverState;
  private final Consumer<ServerReport> cluster;
  private final InstantSource clock;
  private final Instant started;
  private final LocalImages images = new LocalImages();

  /** Null outside a swarm, and if the last survey failed. */
  private @Nullable ServerReport survey;

  private Instant surveyedAt = Instant.EPOCH;
  private @Nullable ServerReport sent;
  private Instant sentAt = Instant.EPOCH;
  private boolean hasWarned;

  /**
   * @param driverState the fields of a report that the driver knows without Docker
   * @param cluster sends a report, or throws {@link StatusRuntimeException}
   */
  SurveyReporter(
      DockerApi docker,
      Supplier<ServerReport> driverState,
      Consumer<ServerReport> cluster,
      InstantSource clock) {
    this.docker = docker;
    this.driverState = driverState;
    this.cluster = cluster;
    this.clock = clock;
    this.started = clock.instant();
  }

  /**
   * Sends a report if it has changed, or if the last one is getting old.
   *
   * @return false if the cluster did not accept it
   * @throws TrivetException if Docker did not respond
   */
  boolean report() {
    if (hasPassed(SURVEY_INTERVAL, surveyedAt)) {
      surveyedAt = clock.instant();
      survey = null;
      ServerReport.Builder found = ServerSurvey.of(docker, images);
      survey = found == null ? null : found.setAgentStartedMillis(started.toEpochMilli()).build();
    }
    if (survey == null) {
      return true;
    }
    ServerReport report = survey.toBuilder().mergeFrom(driverState.get()).build();
    return (report.equals(sent) && !hasPassed(REPEAT, sentAt)) || send(report);
  }

  private boolean hasPassed(Duration duration, Instant since) {
    return Duration.between(since, clock.instant()).abs().compareTo(duration) >= 0;
  }

  private boolean send(ServerReport report) {
    try {
      // A request that fails may have been applied.
      sent = null;
      cluster.accept(report);
      sent = report;
      sentAt = clock.instant();
      return true;
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.PERMISSION_DENIED && !hasWarned) {
        hasWarned = true;
        LOG.warn(
            "the swarm's services are not checked until the driver's user has the role {}",
            DriverRole.NAME);
      }
      return false;
    }
  }
}

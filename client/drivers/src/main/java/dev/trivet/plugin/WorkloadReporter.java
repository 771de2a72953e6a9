package dev.trivet.plugin;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.log.DescribeSession;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the cluster which containers use each mount. Docker does not name them to a driver, so they
 * come from a file that the agent writes. Nothing depends on the reports, and a cluster that
 * rejects them is asked again later. Confined to one thread.
 */
final class WorkloadReporter {
  private static final Logger LOG = LoggerFactory.getLogger(WorkloadReporter.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration INTERVAL_AFTER_FAILURE = Duration.ofMinutes(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Path file;
  private final Supplier<Map<String, Long>> sessionIds;
  private final VolumesGrpc.VolumesBlockingStub volumes;

  /** What the cluster has accepted, by the id of an open session. */
  private final Map<Long, DescribeSession> reported = new HashMap<>();

  /**
   * @param file a JSON object that has a {@code MountDescription} for each volume name
   * @param sessionIds of the open mounts, by volume
   */
  WorkloadReporter(Path file, Supplier<Map<String, Long>> sessionIds, Channel channel) {
    this.file = file;
    this.sessionIds = sessionIds;
    this.volumes = VolumesGrpc.newBlockingStub(channel);
  }

  /** Runs until the thread is interrupted. */
  void run() {
    try {
      while (true) {
        Thread.sleep(reportChanges() ? INTERVAL : INTERVAL_AFTER_FAILURE);
      }
    } catch (InterruptedException _) {
      // The plugin was closed.
    }
  }

  /** Returns false if the cluster did not accept a report. */
  private boolean reportChanges() {
    Map<String, Long> sessions = sessionIds.get();
    reported.keySet().retainAll(sessions.values());
    boolean isAccepted = true;
    for (DescribeSession wanted : read(sessions)) {
      if (!wanted.equals(reported.remove(wanted.getSessionId())) && !send(wanted)) {
        isAccepted = false;
      } else {
        reported.put(wanted.getSessionId(), wanted);
      }
    }
    return isAccepted;
  }

  private boolean send(DescribeSession description) {
    try {
      var _ = volumes.withDeadlineAfter(TIMEOUT).describeSession(description);
      return true;
    } catch (StatusRuntimeException e) {
      LOG.debug("failed to report the containers of a mount: {}", e.getMessage());
      return false;
    }
  }

  /** Empty if there is no agent, or if it is writing the file. */
  private List<DescribeSession> read(Map<String, Long> sessions) {
    try {
      if (!(JsonParser.parseString(Files.readString(file)) instanceof JsonObject byVolume)) {
        return List.of();
      }
      List<DescribeSession> descriptions = new ArrayList<>();
      for (Map.Entry<String, Long> session : sessions.entrySet()) {
        DescribeSession.Builder description = DescribeSession.newBuilder();
        if (byVolume.has(session.getKey())) {
          JsonFormat.parser()
              .ignoringUnknownFields()
              .merge(byVolume.get(session.getKey()).toString(), description);
        }
        descriptions.add(description.setSessionId(session.getValue()).build());
      }
      return descriptions;
    } catch (IOException | JsonParseException _) {
      return List.of();
    }
  }
}

package dev.trivet.swarm.docker.internal;

import com.google.protobuf.MessageLite;
import dev.trivet.proto.internal.services.LocalImage;
import dev.trivet.proto.internal.services.LocalVolume;
import dev.trivet.proto.internal.services.Mount;
import dev.trivet.proto.internal.services.ServerReport;
import dev.trivet.proto.internal.services.TaskMount;
import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Describes a server's local volumes and images, and what its services' containers have mounted.
 * The same server gives the same bytes, so a report changes only when a fact does.
 */
public final class ServerSurvey {
  /** Docker's name for an anonymous volume. */
  private static final Pattern ANONYMOUS = Pattern.compile("[0-9a-f]{64}");

  /** Of each of the three lists. */
  private static final int MAX_BYTES = 32 << 10;

  private final Function<String, Daemon.Reply> daemon;
  private final ServerReport.Builder report = ServerReport.newBuilder();

  private ServerSurvey(Function<String, Daemon.Reply> daemon) {
    this.daemon = daemon;
  }

  /**
   * Null unless the server is part of a swarm. A manager's report has the swarm too.
   *
   * @param daemon sends a GET request that must succeed
   */
  public static ServerReport.@Nullable Builder of(Function<String, Daemon.Reply> daemon) {
    Json info = daemon.apply("/info").json();
    if (info.text("Swarm", "NodeID").isEmpty()) {
      return null;
    }
    ServerSurvey survey = new ServerSurvey(daemon);
    survey.report.setServerId(info.text("Swarm", "NodeID"));
    if (info.flag("Swarm", "ControlAvailable")) {
      survey.report.setSwarm(SwarmSurvey.of(daemon));
    }
    survey.addVolumes();
    // The containerd image store gives a digest to local builds too.
    survey.addImages(!info.at("DriverStatus").toString().contains("io.containerd.snapshotter"));
    survey.addMounts();
    return survey.report;
  }

  /** With this filter, Docker does not wait for any plugin. */
  private void addVolumes() {
    Map<String, LocalVolume> volumes = new TreeMap<>();
    for (Json volume :
        daemon.apply("/volumes?" + Daemon.filter("driver", "local")).json().list("Volumes")) {
      String name = volume.text("Name");
      if (!ANONYMOUS.matcher(name).matches()) {
        boolean isOffDisk = SwarmSurvey.isOffDisk(volume.at("Options"));
        volumes.put(name, LocalVolume.newBuilder().setName(name).setIsOffDisk(isOffDisk).build());
      }
    }
    report.addAllVolumes(limited(volumes));
  }

  private void addImages(boolean doDigestsProveAPull) {
    Map<String, LocalImage> images = new TreeMap<>();
    daemon
        .apply("/images/json")
        .forEach(
            image -> {
              List<String> tags =
                  image.texts("RepoTags").stream().filter(ServerSurvey::isSet).sorted().toList();
              boolean hasDigest = image.texts("RepoDigests").stream().anyMatch(ServerSurvey::isSet);
              // Each update of a pulled image leaves one without a tag.
              if (!tags.isEmpty() || !hasDigest || !doDigestsProveAPull) {
                images.put(
                    image.text("Id"),
                    LocalImage.newBuilder()
                        .addNames(image.text("Id"))
                        .addAllNames(tags)
                        .setIsPulled(hasDigest && doDigestsProveAPull)
                        .build());
              }
            });
    report.addAllImages(limited(images));
  }

  private static boolean isSet(String name) {
    return !name.startsWith("<none>");
  }

  private void addMounts() {
    Map<String, TaskMount> mounts = new TreeMap<>();
    daemon
        .apply("/containers/json")
        .forEach(
            container -> {
              String service = container.text("Labels", "com.docker.swarm.service.id");
              for (Json json : container.list("Mounts")) {
                if (!service.isEmpty() && json.text("Type").equals("volume")) {
                  Mount mount = describe(json);
                  mounts.put(
                      service + " " + mount.getTarget() + " " + mount.getSource(),
                      TaskMount.newBuilder().setServiceId(service).setMount(mount).build());
                }
              }
            });
    report.addAllMounts(limited(mounts));
  }

  private static Mount describe(Json mount) {
    return Mount.newBuilder()
        .setSource(ANONYMOUS.matcher(mount.text("Name")).matches() ? "" : mount.text("Name"))
        .setTarget(mount.text("Destination"))
        .setIsReadOnly(!mount.flag("RW"))
        .setDriver(mount.text("Driver"))
        .build();
  }

  private <T extends MessageLite> List<T> limited(Map<String, T> items) {
    List<T> kept = new ArrayList<>();
    int bytes = 0;
    for (T item : items.values()) {
      bytes += item.getSerializedSize();
      if (bytes > MAX_BYTES) {
        report.setIsIncomplete(true);
        break;
      }
      kept.add(item);
    }
    return kept;
  }
}

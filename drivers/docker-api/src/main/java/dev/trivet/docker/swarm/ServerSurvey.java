package dev.trivet.docker.swarm;

import com.google.protobuf.MessageLite;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerInfo;
import dev.trivet.docker.model.DockerVolume;
import dev.trivet.docker.model.MountPoint;
import dev.trivet.proto.services.LocalVolume;
import dev.trivet.proto.services.Mount;
import dev.trivet.proto.services.ServerReport;
import dev.trivet.proto.services.TaskMount;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Describes a server's local volumes and images, and what its services' containers have mounted.
 * The same server gives the same bytes, so a report changes only when a fact does.
 */
public final class ServerSurvey {

  /** Of each of the three lists. */
  private static final int MAX_BYTES = 32 << 10;

  private final DockerApi daemon;
  private final ServerReport.Builder report = ServerReport.newBuilder();

  private ServerSurvey(DockerApi daemon) {
    this.daemon = daemon;
  }

  /** Null unless the server is part of a swarm. A manager's report has the swarm too. */
  public static ServerReport.@Nullable Builder of(DockerApi daemon, LocalImages images) {
    DockerInfo info = daemon.info();
    if (info.swarm().nodeId().isEmpty()) {
      return null;
    }
    ServerSurvey survey = new ServerSurvey(daemon);
    survey.report.setServerId(info.swarm().nodeId());
    if (info.swarm().isManager()) {
      survey.report.setSwarm(SwarmSurvey.of(daemon));
    }
    survey.addVolumes();
    survey.report.addAllImages(survey.limited(images.read(daemon, info)));
    survey.addMounts();
    return survey.report;
  }

  /** With this filter, Docker does not wait for any plugin. */
  private void addVolumes() {
    Map<String, LocalVolume> volumes = new TreeMap<>();
    for (DockerVolume volume : daemon.volumes(Daemon.filter("driver", "local")).volumes()) {
      String name = volume.name();
      if (!DockerVolume.isAnonymous(name)) {
        boolean isOffDisk = DockerVolume.isOffDisk(volume.options());
        volumes.put(name, LocalVolume.newBuilder().setName(name).setIsOffDisk(isOffDisk).build());
      }
    }
    report.addAllVolumes(limited(volumes));
  }

  private void addMounts() {
    Map<String, TaskMount> mounts = new TreeMap<>();
    daemon.forEachContainer(
        DockerApi.ALL,
        container -> {
          String service = container.label(ContainerSummary.SERVICE_ID_LABEL);
          for (MountPoint point : container.mounts()) {
            if (!service.isEmpty() && point.isVolume()) {
              Mount mount = describe(point);
              mounts.put(
                  service + " " + mount.getTarget() + " " + mount.getSource(),
                  TaskMount.newBuilder().setServiceId(service).setMount(mount).build());
            }
          }
        });
    report.addAllMounts(limited(mounts));
  }

  private static Mount describe(MountPoint mount) {
    return Mount.newBuilder()
        .setSource(mount.isAnonymous() ? "" : mount.name())
        .setTarget(mount.destination())
        .setIsReadOnly(!mount.isWritable())
        .setDriver(mount.driver())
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

package dev.trivet.installer.commands;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.DataDirectory;
import dev.trivet.installer.deployment.DataDisk;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.HelperTask;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.Nodes;
import dev.trivet.installer.deployment.Server;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.deployment.SwarmSetup;
import java.util.List;

/**
 * {@code trivet swarm move-data}: moves a node's data to another disk of its server.
 *
 * <p>The service gets the new directory before that exists, so the node stops and waits. Renaming
 * the finished copy lets it start. After an interruption at any point, the node therefore runs on
 * its current data or not at all. The former copy is deleted, because a node that returned to it
 * would have forgotten writes and votes.
 */
public final class DataMove {
  private final SwarmSession session;
  private final DataDirectory target;
  private final int number;
  private final String member;
  private final String serviceName;

  public DataMove(SwarmSession session, String node, String disk) {
    this.session = session;
    this.number = Deployment.numberOf(node);
    this.target = new DataDirectory(disk, number);
    this.member = Deployment.memberName(number);
    this.serviceName = Deployment.serviceName(number);
  }

  /** Returns the node's new directory. */
  public String run() {
    Deployment deployment = Deployment.require(session);
    deployment.requireNode(number);
    Service service = deployment.node(number);
    String present = DataDirectory.sourceOf(service);
    String former = service.spec().label(DataDirectory.MOVED_FROM_LABEL);
    boolean hasBegun = present.equals(target.path());
    if (!hasBegun && !former.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the move of %s to %s is unfinished; finish that first".formatted(member, present));
    }
    DataDisk disk = new DataDisk(session, serverIn(deployment), Image.of(service), target);
    HelperTask.removeAbandoned(session);
    boolean exists = disk.inspect() != DataDisk.Content.ABSENT;
    try (ClusterConnection cluster = new ClusterConnection(session, deployment)) {
      Nodes nodes = new Nodes(session, cluster);
      nodes.awaitLogin();
      if (!hasBegun) {
        requireMovable(disk, exists, present);
        nodes.awaitHealthy(deployment.without(number).numbers());
        session.progress().change("stop " + member, () -> updateService(target.path(), present));
        former = present;
      }
      disk.label();
      if (!exists && !former.isEmpty()) {
        copy(former, disk);
      }
      nodes.awaitRunning(number);
      nodes.awaitHealthy(List.of(number));
    }
    if (!former.isEmpty()) {
      disk.deleteFormer(former);
      updateService(target.path(), "");
    }
    return target.path();
  }

  private Server serverIn(Deployment deployment) {
    List<SwarmNode> servers = deployment.labelled(number);
    if (servers.size() != 1 || !servers.getFirst().isUsable()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the server of " + member + " must be ready and active; see 'trivet swarm status'");
    }
    return Server.of(servers.getFirst());
  }

  private void requireMovable(DataDisk disk, boolean exists, String source) {
    // The source is emptied in the end, and one that the operator chose may hold other files.
    if (!source.equals(Deployment.volumeName(number)) && DataDirectory.parse(source).isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "%s has its data in '%s', which the installer did not create; move it by hand"
              .formatted(member, source));
    }
    if (exists) {
      throw ErrorCode.CHECK_FAILED.exception(disk + " exists already; move it away");
    }
    disk.requireRoomFor(source);
  }

  private void copy(String source, DataDisk disk) {
    session
        .progress()
        .await(
            member + " has stopped",
            () ->
                session.swarm().tasks(session.swarm().service(serviceName)).stream()
                    .filter(task ->
                        task.nodeId().equals(disk.server().id())
                            && DataDirectory.sourceOf(task).equals(source)
                            && !task.hasStopped())
                    .map(task -> "its task is " + task.describe())
                    .toList());
    String copy;
    try {
      copy = disk.copyFrom(source);
    } catch (TrivetException e) {
      // After any other error, a second run may have taken over, which needs the node stopped.
      if (e.code() != ErrorCode.LOCAL_IO) {
        throw e;
      }
      new SwarmSetup(session).labelData(disk.server(), source);
      updateService(source, "");
      throw e.code()
          .exception(
              "%s; %s starts again with its data in %s".formatted(e.getMessage(), member, source),
              e);
    }
    disk.publish(copy);
  }

  /** An empty former source marks the move as finished. */
  private void updateService(String source, String former) {
    session
        .swarm()
        .update(
            serviceName,
            service -> {
              DataDirectory.setSource(service, source);

              if (former.isEmpty()) {
                service.removeLabel(DataDirectory.MOVED_FROM_LABEL);
              } else {
                service.setLabel(DataDirectory.MOVED_FROM_LABEL, former);
              }
            });
  }
}

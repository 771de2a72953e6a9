package dev.trivet.installer.commands;

import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.DataDirectory;
import dev.trivet.installer.deployment.DataDisk;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.Server;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Where an installation's three nodes keep their data. A node that has data, with or without a
 * service, stays with it.
 *
 * @param variables for the stack file
 * @param created the directories that the installation must create
 */
public record DiskPlan(Map<String, String> variables, List<DataDisk> created) {
  /**
   * Checks the disks, and changes nothing.
   *
   * @param servers those of the nodes, in order
   * @param disk the mount point that the operator gave; empty for none
   */
  public static DiskPlan check(
      SwarmSession session, Deployment deployment, List<Server> servers, Image image, String disk) {
    Map<String, String> variables = new HashMap<>();
    List<DataDisk> created = new ArrayList<>();
    for (int number : Deployment.NUMBERS) {
      Server server = servers.get(number - 1);
      String source = presentSource(deployment, number);
      if (!disk.isEmpty()) {
        DataDirectory wanted = new DataDirectory(disk, number);
        if (source.isEmpty()) {
          created.add(new DataDisk(session, server, image, wanted));
          source = wanted.path();
        } else if (!source.equals(wanted.path())) {
          throw ErrorCode.CHECK_FAILED.exception(
              "%1$s has its data in %2$s; install without --data-dir, and then run 'trivet swarm move-data %1$s %3$s'"
                  .formatted(Deployment.memberName(number), source, wanted.disk()));
        }
      }
      if (source.startsWith("/")) {
        variables.put("TRIVET_STACK_DATA_" + number, source);
      }
    }
    created.stream().filter(DiskPlan::canInspect).forEach(DataDisk::requireUnused);
    return new DiskPlan(variables, created);
  }

  /** Empty for a node that has never run. An uninstallation leaves the labels and the secret. */
  private static String presentSource(Deployment deployment, int number) {
    if (deployment.nodes().containsKey(number)) {
      return DataDirectory.sourceOf(deployment.node(number));
    }
    boolean mayHaveRun =
        !deployment.labelled(number).isEmpty()
            && !Secrets.of(Secrets.CLUSTER, deployment.secrets()).isEmpty();
    return deployment
        .labelledDirectory(number)
        .map(DataDirectory::path)
        .orElse(mayHaveRun ? Deployment.volumeName(number) : "");
  }

  /** A dry run does not copy the image, and has said what it cannot check without it. */
  private static boolean canInspect(DataDisk disk) {
    SwarmSession session = disk.session();
    return !session.progress().isDryRun()
        || !session.isDirect(disk.server())
        || disk.image().nameOn(session.daemonOf(disk.server())).isPresent();
  }

  /** Call this once the servers are in the swarm, and before the secrets are created. */
  public void apply() {
    created.forEach(DataDisk::create);
    created.forEach(DataDisk::label);
  }
}

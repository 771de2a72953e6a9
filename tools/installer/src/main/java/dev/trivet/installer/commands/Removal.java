package dev.trivet.installer.commands;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerVolume;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.swarm.EvictionLabels;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.DataDirectory;
import dev.trivet.installer.deployment.DataDisk;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.HelperTask;
import dev.trivet.installer.deployment.HostScript;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.RepositoryServices;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.Server;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.deployment.SwarmSetup;
import dev.trivet.installer.stack.Stack;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * {@code trivet swarm uninstall}. By default the data volumes, secrets and labels stay, and a later
 * installation continues with them.
 */
public final class Removal {
  private static final String DRIVER_CONTAINER = "trivet-volume-driver";
  private static final String KEEPER_PLUGIN = "trivet-keeper";

  private final SwarmSession session;
  private final Steps progress;
  private final boolean deletesData;

  public Removal(SwarmSession session, boolean deletesData) {
    this.session = session;
    this.progress = this.session.progress();
    this.deletesData = deletesData;
  }

  /** Returns the commands that remain to be run on servers whose daemons could not be reached. */
  public List<String> run() {
    session.requireManager();
    Deployment deployment = Deployment.read(session.swarm());
    List<String> remaining = new ArrayList<>();
    Map<Server, Daemon> daemons = new LinkedHashMap<>();
    for (SwarmNode node : deployment.servers()) {
      Server server = Server.of(node);
      try {
        daemons.put(server, session.daemonOf(server));
      } catch (TrivetException e) {
        progress.say("warning: " + e.getMessage());
        remaining.add("on " + server + ": " + cleanUpCommands(node));
      }
    }
    requireUnused(daemons);

    removeHelpers(daemons.values());
    for (RepositoryServices.Kind kind : RepositoryServices.Kind.values()) {
      session.repositoryServices().remove(kind, deletesData);
    }
    removeStack(Deployment.DRIVER_STACK, daemons.values());
    daemons.forEach((server, daemon) ->
        progress.change("remove the volume driver from " + server, () -> removeDriver(daemon)));
    // No driver is left to do this when a lost server returns.
    session.swarm().nodes().stream()
        .filter(EvictionLabels::isMarked)
        .forEach(node ->
            progress.change(
                "end the pause of " + Server.of(node),
                () -> session.swarm().updateNode(node.id(), EvictionLabels::release)));
    removeStack(Deployment.STACK, daemons.values());
    if (deletesData) {
      for (SwarmNode node : deployment.servers()) {
        DataDirectory.of(node)
            .filter(directory -> !tryDelete(directory, node, deployment))
            .ifPresent(directory ->
                remaining.add(
                    "on %s: rm -r %s"
                        .formatted(Server.of(node), HostScript.quote(directory.path()))));
      }
      deleteData(deployment, daemons);
      removeHelpers(daemons.values()); // Helpers have deleted the data directories.
    }
    return remaining;
  }

  private boolean tryDelete(DataDirectory directory, SwarmNode node, Deployment deployment) {
    if (!node.isUsable()) {
      return false;
    }
    try {
      Image image =
          deployment
              .numberOn(node)
              .map(deployment::node)
              .map(Image::of)
              .orElseGet(() -> Image.resolve(session.manager(), ""));
      new DataDisk(session, Server.of(node), image, directory).delete();
      return true;
    } catch (TrivetException e) {
      progress.say("warning: " + e.getMessage());
      return false;
    }
  }

  private String cleanUpCommands(SwarmNode node) {
    String commands =
        "docker rm -fv " + DRIVER_CONTAINER + "; docker plugin rm -f " + KEEPER_PLUGIN;
    String label = node.label(Deployment.LABEL);
    return deletesData && label.matches(Deployment.NUMBER)
        ? commands + "; docker volume rm " + Deployment.volumeName(Integer.parseInt(label))
        : commands;
  }

  private void requireUnused(Map<Server, Daemon> daemons) {
    List<String> users = new ArrayList<>();
    for (Service service : session.swarm().services()) {
      if (service.container().mounts().stream()
          .anyMatch(mount -> mount.driver().equals(Deployment.DRIVER))) {
        users.add("the service " + service.name());
      }
    }
    daemons.forEach((server, daemon) -> {
      for (ContainerSummary container : new DockerApi(daemon).containers(DockerApi.ALL)) {
        String service = container.label(ContainerSummary.SERVICE_NAME_LABEL);
        if (container.mounts().stream().anyMatch(mount -> mount.driver().equals(Deployment.DRIVER))
            && !users.contains("the service " + service)) {
          users.add("the container %s on %s".formatted(container.name(), server));
        }
      }
    });
    if (!users.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "Trivet's volumes are in use by " + String.join(", ", users) + "; remove them first");
    }
  }

  /** Waits for the containers too: a live agent would start the driver again. */
  private void removeStack(String stack, Collection<Daemon> daemons) {
    String filter = Daemon.filter("label", Stack.LABEL + "=" + stack);
    progress.change(
        "remove the stack " + stack,
        () -> {
          session
              .swarm()
              .services(filter)
              .forEach(service -> session.manager().delete("/services/" + service.id()));
          progress.await("its containers are gone", () -> removeStopped(filter, daemons));
          progress.retry(
              "its networks and configs are gone",
              () -> {
                session
                    .docker()
                    .networks(filter)
                    .forEach(network -> session.manager().delete("/networks/" + network.id()));
                session
                    .swarm()
                    .configs(filter)
                    .forEach(config -> session.manager().delete("/configs/" + config.id()));
              });
        });
  }

  /**
   * Removes the matching containers that have stopped, and describes those that remain. Swarm never
   * removes a container whose server lost power during the removal of its task.
   */
  private static List<String> removeStopped(String filter, Collection<Daemon> daemons) {
    List<String> remaining = new ArrayList<>();
    for (Daemon daemon : daemons) {
      for (ContainerSummary container : new DockerApi(daemon).containers(filter + "&all=1")) {
        if (container.isRunning()
            || !daemon.send("DELETE", "/containers/" + container.id() + "?v=1", null).isOk()) {
          remaining.add(String.join("", container.names()) + " is " + container.state());
        }
      }
    }
    return remaining;
  }

  private void removeHelpers(Collection<Daemon> daemons) {
    if (progress.isDryRun()) {
      return;
    }
    HelperTask.removeAbandoned(session);
    for (String filter : HelperTask.CONTAINER_FILTERS) {
      progress.await("the helper containers are gone", () -> removeStopped(filter, daemons));
    }
  }

  private static void removeDriver(Daemon daemon) {
    // The second one exists during a handover.
    for (String container : List.of(DRIVER_CONTAINER, DRIVER_CONTAINER + "-previous")) {
      if (!daemon.send("POST", "/containers/" + container + "/stop", null).isAbsent()) {
        daemon.delete("/containers/" + container + "?force=1&v=1");
      }
    }
    daemon.delete("/plugins/" + KEEPER_PLUGIN + "?force=1");
  }

  private void deleteData(Deployment deployment, Map<Server, Daemon> daemons) {
    daemons.forEach((server, daemon) -> {
      // Only the local driver is asked: Docker would wait for the one that was just removed.
      for (DockerVolume volume :
          new DockerApi(daemon).volumes(Daemon.filter("driver", "local")).volumes()) {
        String name = volume.name();
        if (name.matches(Deployment.STACK + "_data-" + Deployment.NUMBER)) {
          progress.change(
              "delete the volume " + name + " on " + server,
              () -> daemon.delete("/volumes/" + name));
        }
      }
    });
    List<String> secrets =
        Secrets.KINDS.stream()
            .flatMap(kind -> Secrets.of(kind, deployment.secrets()).stream())
            .toList();
    secrets.forEach(name ->
        progress.change(
            "delete the secret " + name, () -> session.manager().delete("/secrets/" + name)));
    SwarmSetup setup = new SwarmSetup(session);
    deployment.servers().stream()
        .filter(server -> server.label(Deployment.LABEL).matches(Deployment.NUMBER))
        .forEach(setup::unlabel);
  }
}

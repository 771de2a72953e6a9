package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerNetwork;
import dev.trivet.docker.model.DockerVolume;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.compose.ComposeProject;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.deployment.Users;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The steps of {@code trivet swarm adopt}. Whatever can fail early comes before the downtime. */
public final class Adoption {
  /**
   * What to adopt.
   *
   * @param stack empty for the project's name
   * @param stackFile null for STACK.stack.yml in the project's directory
   * @param jobs the services that the user calls jobs
   * @param notJobs those that the user says are none
   */
  public record Request(
      ComposeProject.Source source,
      String stack,
      @Nullable Path stackFile,
      List<String> keptLocal,
      boolean wantsSpares,
      List<String> jobs,
      List<String> notJobs) {}

  /** The adopted stack, and the commands that undo the adoption. */
  public record Result(String stack, Path stackFile, String deployCommand, List<String> wayBack) {}

  /** The person who runs the command. */
  public interface User {
    void show(String line);

    /** Returns only if the user agrees. */
    void confirm(String question);
  }

  /** What swarm needs to start a stack's containers. */
  private static final int RESTART_SECONDS = 5;

  private final SwarmSession session;
  private final Steps progress;
  private final Daemon daemon;
  private final Request request;
  private final Deployment deployment;
  private final ComposeProject project;
  private final StackFile file;
  private final String stack;
  private final OldContainers old;
  private final ComposeProject.Source source;
  private final String nodeId;

  private Adoption(
      SwarmSession session, Request request, Deployment deployment, ComposeProject project) {
    this.session = session;
    this.progress = session.progress();
    this.daemon = session.manager();
    this.request = request;
    this.deployment = deployment;
    this.project = project;
    this.source = request.source().named(project.name());
    this.file = fileOf(request, source);
    this.stack = file.stack();
    this.old = new OldContainers(session, project);

    this.nodeId = session.managerId();
  }

  /** A dry run ends once the stack file is written and swarm has accepted it. */
  public static Result run(SwarmSession session, Request request, Archives archives, User user) {
    Deployment deployment = requireDeployment(session);
    ComposeProject project =
        ComposeProject.resolve(sourceOf(session, request), environmentOf(session));
    Adoption adoption = new Adoption(session, request, deployment, project);
    return RunLock.hold(adoption.stack, () -> adoption.run(archives, user));
  }

  /** Goes back to the old settings and data, from a finished or an unfinished adoption. */
  public static Result undo(SwarmSession session, Request request, Archives archives, User user) {
    Deployment deployment = requireDeployment(session);
    ComposeProject.Source given = sourceOf(session, request);
    ComposeProject.Source source =
        given.name().isEmpty()
            ? given.named(ComposeProject.resolve(given, environmentOf(session)).name())
            : given;
    StackFile file = fileOf(request, source);
    return RunLock.hold(
        file.stack(),
        () -> {
          new AdoptionUndo(session, source, file)
              .run(
                  user,
                  steps -> {
                    try (ClusterConnection cluster = new ClusterConnection(session, deployment);
                        NewVolumes volumes =
                            new NewVolumes(cluster.client(), archives, session.progress())) {
                      var _ = cluster.logIn();
                      steps.accept(volumes);
                    }
                  });
          return new Result(file.stack(), file.path(), file.deployCommand(), List.of());
        });
  }

  private static Deployment requireDeployment(SwarmSession session) {
    if (!(session.options().manager() instanceof DaemonAddress.Unix)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the command reads the data from the disk, so run it on the server that has it, not through ssh://");
    }
    return Deployment.require(session);
  }

  /** Its name is empty only if neither the user nor a container tells it. */
  private static ComposeProject.Source sourceOf(SwarmSession session, Request request) {
    ComposeProject.Source source = request.source();
    return source.name().isEmpty()
        ? source.named(OldContainers.projectIn(session.manager(), source.directory()).orElse(""))
        : source;
  }

  private static StackFile fileOf(Request request, ComposeProject.Source source) {
    String stack = request.stack().isEmpty() ? source.name() : request.stack();
    checkName(stack);
    return new StackFile(
        Objects.requireNonNullElse(
            request.stackFile(), source.directory().resolve(stack + ".stack.yml")),
        stack);
  }

  private static Map<String, String> environmentOf(SwarmSession session) {
    return Map.of("DOCKER_HOST", session.options().manager().toString(), "DOCKER_CONTEXT", "");
  }

  private Result run(Archives archives, User user) {
    Optional<AdoptionState> earlier = AdoptionState.read(daemon, stack, origin());
    List<Container> containers = old.find();
    Result result =
        new Result(
            stack,
            file.path(),
            file.deployCommand(),
            List.of(new AdoptionUndo(session, source, file).command()));
    if (earlier.isPresent() && isDeployed(earlier.get())) {
      if (!project.isStack()) {
        requireCurrentCopy(earlier.get(), containers);
        failOn(
            containers.stream()
                .filter(Container::isRunning)
                .map(
                    each -> each.name() + " runs beside the stack; stop it, or go back with --undo")
                .toList());
      }
      user.show("The data is copied. Only the deployment of " + stack + " is unfinished.");
      if (!progress.isDryRun()) {
        withWayBack(result, user, this::deploy);
      }
      return result;
    }
    requireStack(earlier.isPresent());
    Set<String> jobs = findJobs(earlier, containers);
    Plan plan =
        Planner.plan(
            project,
            inventory(containers, jobs),
            new Planner.Choices(stack, file.path(), request.keptLocal(), request.wantsSpares()));
    List<Container> stopped = old.toStop(plan, containers);
    present(plan, containers, stopped, user);
    presentCopy(plan, archives, user::show);
    try (ClusterConnection cluster = new ClusterConnection(session, deployment);
        NewVolumes volumes = new NewVolumes(cluster.client(), archives, progress)) {
      String owner = cluster.logIn() ? driverUser() : "";
      AdoptionState checkpoint = claimVolumes(plan, earlier, jobs, volumes);
      volumes.requireRoom(plan.volumes(), cluster.client().cluster().status().getSpace());
      String tried = tryInSwarm(earlier);
      if (!progress.isDryRun()) {
        user.confirm(
            "Copy the data of %s, stop it and deploy the stack %s?"
                .formatted(project.name(), stack));
        if (!file.read().toString().equals(tried)) {
          var _ = tryInSwarm(earlier); // The user has edited it meanwhile.
        }
        Images.copy(session, deployment.usableServers(), plan.localImages());
        Images.pull(session, deployment.usableServers(), plan.registryImages());
        saveOldSettings(plan, checkpoint, earlier);
        withWayBack(result, user, () -> move(plan, checkpoint, volumes, owner));
      }
    }
    return result;
  }

  /** Returns the document that swarm has accepted. */
  private String tryInSwarm(Optional<AdoptionState> earlier) {
    String document = file.read().toString();
    progress.say("let the swarm check the stack");
    StackDryRun.run(
        session,
        file,
        project.isStack() || earlier.filter(AdoptionState::mayBeInUse).isPresent(),
        environmentOf(session));
    return document;
  }

  private void saveOldSettings(
      Plan plan, AdoptionState checkpoint, Optional<AdoptionState> earlier) {
    List<Container> stopped = old.toStop(plan, old.find());
    OldSettings now =
        project.isStack()
            ? OldSettings.ofStack(
                checkpoint,
                stack,
                OldContainers.servicesOf(session, stack).stream().map(Service::spec).toList(),
                stopped,
                session.swarm().nodes().size() > 1 ? nodeId : "")
            : OldSettings.ofProject(checkpoint, project, stopped);
    file.save(earlier.flatMap(_ -> file.readOldSettings(origin())).map(now::resuming).orElse(now));
  }

  private void move(Plan plan, AdoptionState checkpoint, NewVolumes volumes, String owner) {
    if (checkpoint.mayBeInUse()) {
      plan.volumes().forEach(volumes::requireUnused);
    }
    // The volumes now hold nothing of the stack's.
    new AdoptionState(checkpoint.origin(), checkpoint.volumes(), checkpoint.jobs(), false, Set.of())
        .write(daemon, stack);
    plan.volumes().forEach(volumes::copy);
    // This pass takes what has changed during the long first one.
    plan.volumes().forEach(volumes::copy);
    old.stop(old.toStop(plan, old.find()));
    List<Container> stopped = old.find();
    plan.volumes().forEach(volume -> volumes.finish(volume, owner));
    failOn(old.otherWriters(plan, List.of()));
    AdoptionState copied = checkpoint.inUse(stopped);
    failOn(
        old.find().stream()
            .filter(each -> !project.isStack() && copied.hasRunSinceTheCopy(each))
            .map(each -> each.name() + " was started during the copy; run the command again")
            .toList());
    copied.write(daemon, stack);
    deploy();
  }

  /** Once the containers are stopped, only the checkpoint tells. */
  private Set<String> findJobs(Optional<AdoptionState> earlier, List<Container> containers) {
    List<String> named =
        Stream.concat(request.jobs().stream(), request.notJobs().stream()).toList();
    failOn(
        named.stream()
            .filter(name -> !project.services().containsKey(name))
            .map(name -> "it has no service " + name)
            .toList());
    Set<String> jobs =
        new HashSet<>(
            earlier.map(AdoptionState::jobs).orElseGet(() -> Jobs.endedAmong(containers)));
    jobs.addAll(request.jobs());
    jobs.removeAll(request.notJobs());
    if (earlier.isEmpty()) {
      Set<String> known = Stream.concat(jobs.stream(), named.stream()).collect(Collectors.toSet());
      failOn(
          Jobs.unclearAmong(project, containers, known).stream()
              .map(
                  "is %1$s a job, which runs to an end? It does not run, and has no restart policy; add --job %1$s or --not-job %1$s"
                      ::formatted)
              .toList());
    }
    return jobs;
  }

  private void requireCurrentCopy(AdoptionState checkpoint, List<Container> containers) {
    List<String> names =
        containers.stream().filter(checkpoint::hasRunSinceTheCopy).map(Container::name).toList();
    if (!names.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          """
          %s has run since the copy, so the old data and the stack's may each have writes that the other lacks. Choose one:
            to keep the old data, run this command with --undo, and then without
            to keep the stack's data, stop the old containers and run 'docker config rm %s'\
          """
              .formatted(String.join(", ", names), AdoptionState.nameOf(stack)));
    }
  }

  private String origin() {
    return AdoptionState.originOf(source, nodeId);
  }

  private static void checkName(String stack) {
    if (!stack.matches("[a-zA-Z0-9][\\w-]{0,29}")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'%s' cannot be the stack's name; give --stack up to 30 letters, digits, '-' and '_'"
              .formatted(stack));
    }
    if (Set.of(Deployment.STACK, Deployment.DRIVER_STACK).contains(stack)) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the stack " + stack + " is Trivet's own");
    }
  }

  private boolean isDeployed(AdoptionState checkpoint) {
    return checkpoint.mayBeInUse()
        && OldContainers.servicesOf(session, stack).stream()
            .flatMap(service -> service.container().mounts().stream())
            .anyMatch(mount -> checkpoint.volumes().contains(mount.source()));
  }

  private void requireStack(boolean isResumed) {
    boolean exists = !OldContainers.servicesOf(session, stack).isEmpty();
    if (project.isStack() && !exists) {
      throw ErrorCode.CHECK_FAILED.exception(
          "there is no stack " + stack + "; see 'docker stack ls'");
    }
    if (!project.isStack() && exists && !isResumed) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the stack %s exists already; adopt it with --from-stack, or choose another name with --stack"
              .formatted(stack));
    }
  }

  private Inventory inventory(List<Container> containers, Set<String> jobs) {
    Map<String, DockerVolume> volumes = new HashMap<>();
    session
        .docker()
        .volumes(DockerApi.ALL)
        .volumes()
        .forEach(volume -> volumes.put(volume.name(), volume));
    Set<String> networks = new HashSet<>();
    long mtu = Networks.DEFAULT_MTU;
    for (DockerNetwork network : session.swarm().networks()) {
      networks.add(network.name());
      String option = network.spec().options().get(Networks.MTU_OPTION);
      if (option != null
          && Deployment.STACK.equals(network.spec().labels().get(OldContainers.STACK_LABEL))) {
        mtu = Long.parseLong(option);
      }
    }
    Set<Long> ports =
        deployment.anyNode().spec().ports().stream()
            .map(port -> (long) port.published())
            .collect(Collectors.toSet());
    return new Inventory(
        containers,
        jobs,
        old.elsewhere(nodeId),
        volumes,
        name ->
            Optional.of(name)
                .filter(each -> each.matches("\\w[\\w.:/@-]*"))
                .map(each -> session.docker().findImage(each)),
        new Inventory.Swarm(
            new Inventory.Host(nodeId, session.swarm().node(nodeId).hostname()),
            networks,
            mtu,
            ports,
            image -> daemon.send("GET", "/distribution/" + image + "/json", null).isOk(),
            this::hasOneWriter));
  }

  private boolean hasOneWriter(String name) {
    try (ClusterConnection cluster = new ClusterConnection(session, deployment)) {
      var _ = cluster.logIn();
      return ClusterConnection.findVolume(cluster.client().volumes(), name)
          .filter(volume -> !volume.getShared() && !volume.getSpares())
          .isPresent();
    }
  }

  /** Shows the plan, writes its files, and fails unless it can be carried out. */
  private void present(Plan plan, List<Container> containers, List<Container> stopped, User user) {
    Consumer<String> show = user::show;
    section(show, "Mounts", plan.mounts());
    section(
        show, "Images that are copied to every server", List.copyOf(plan.localImages().keySet()));
    section(
        show,
        "What changes",
        Stream.concat(plan.notes().stream(), old.otherReaders(plan, old.find()).stream()).toList());
    failOn(plan.obstacles());
    boolean hasEdits = file.write(plan);
    section(
        show,
        hasEdits ? "Files, with your edits" : "Files",
        List.of(
            file.path().toString(), file.variables() + ", with the values from the environment"));
    file.check(environmentOf(session));
    List<String> mismatches = new ArrayList<>(plan.mismatches());
    OldContainers.missingFiles(containers, request.source().filesOrDefaults())
        .forEach(missing -> mismatches.add("its containers were also made from " + missing));
    if (!mismatches.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "this server differs from the files. Give the name, files and variables that %s was started with, or start it again from these:\n  %s"
              .formatted(project.name(), String.join("\n  ", mismatches)));
    }
    failOn(old.otherWriters(plan, stopped));
    failOn(
        deployment.servers().stream()
            .filter(SwarmNode::isUsable)
            .filter(
                server -> !server.hasVolumeDriver(Deployment.DRIVER) && server.id().equals(nodeId))
            .map(server -> server.hostname() + " has no volume driver; see 'trivet swarm status'")
            .toList());
    VolumeCopy.requirePrograms();
  }

  private static void presentCopy(Plan plan, Archives archives, Consumer<String> show) {
    List<String> data = new ArrayList<>();
    double seconds = RESTART_SECONDS;
    for (Plan.Volume volume : plan.volumes()) {
      VolumeCopy.Size size = VolumeCopy.measure(NewVolumes.sourceOf(volume));
      data.add(volume.name() + ": " + size);
      seconds += VolumeCopy.lastPassSeconds(archives, NewVolumes.sourceOf(volume), size);
    }
    section(show, "Data to copy while the containers run", data);
    section(
        show,
        "Downtime",
        List.of(
            "about %d s, and the time that the programs need to stop and start"
                .formatted(Math.round(seconds))));
  }

  private static void section(Consumer<String> show, String title, List<String> lines) {
    if (!lines.isEmpty()) {
      show.accept(title + ":");
      lines.forEach(line -> show.accept("  " + line));
      show.accept("");
    }
  }

  private void failOn(List<String> obstacles) {
    if (!obstacles.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "cannot adopt " + project.name() + ":\n  " + String.join("\n  ", obstacles));
    }
  }

  private String driverUser() {
    Service agent = deployment.agent();
    String user = agent == null ? "" : agent.variable("TRIVET_USER");
    return user.isEmpty() ? Users.DRIVER : user;
  }

  /** Returns the checkpoint to write before anything changes. */
  private AdoptionState claimVolumes(
      Plan plan, Optional<AdoptionState> earlier, Set<String> jobs, NewVolumes volumes) {
    Set<String> claimed = new HashSet<>(earlier.map(AdoptionState::volumes).orElse(Set.of()));
    List<String> existing =
        plan.volumes().stream().map(Plan.Volume::name).filter(volumes::exists).toList();
    failOn(
        existing.stream()
            .filter(name -> !claimed.contains(name))
            .map(name ->
                "the volume %1$s exists already; run 'trivet volume rm %1$s', or choose another name with --stack"
                    .formatted(name))
            .toList());
    plan.volumes().forEach(volume -> claimed.add(volume.name()));
    return new AdoptionState(
        origin(),
        claimed,
        jobs,
        !existing.isEmpty() && earlier.orElseThrow().mayBeInUse(),
        Set.of());
  }

  /** The way back is shown first, so that it is on the screen however the command ends. */
  private static void withWayBack(Result result, User user, Runnable steps) {
    section(
        user::show,
        "If the command is interrupted, run it again. To go back to the old data instead",
        result.wayBack());
    try {
      steps.run();
    } catch (TrivetException e) {
      section(
          user::show,
          "It failed. Fix the cause and run it again, or to go back to the old data",
          result.wayBack());
      throw e;
    }
  }

  private void deploy() {
    progress.change("deploy the stack " + stack, () -> file.deploy(environmentOf(session)));
    progress.await("the services run", new Rollout(session, stack, _ -> true)::problems);
    OldContainers.removeHolders(daemon, project.name());
    AdoptionState.remove(daemon, stack);
  }
}

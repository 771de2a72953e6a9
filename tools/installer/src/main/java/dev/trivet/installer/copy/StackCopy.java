package dev.trivet.installer.copy;

import com.google.common.collect.Maps;
import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.model.DockerNetwork;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.docker.swarm.Constraints;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.adopt.Rollout;
import dev.trivet.installer.adopt.StackRemoval;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.FreeMemory;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.restore.Redeployment;
import dev.trivet.installer.restore.SavedState;
import dev.trivet.installer.restore.SavedStates;
import dev.trivet.installer.restore.Selection;
import dev.trivet.installer.restore.Source;
import dev.trivet.installer.restore.StackRecord;
import dev.trivet.installer.restore.SwarmDefinitions;
import dev.trivet.proto.definitions.SavedSwarm;
import dev.trivet.proto.log.VolumeRecord;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The steps of {@code trivet swarm clone}. A {@link StackRecord} names the copy's volumes from
 * before the first of them exists until after the last is gone. So every step can be repeated, and
 * nothing is removed that a copy has not created.
 */
public final class StackCopy {
  private static final int LOG_LINES = 5;

  /**
   * What to start.
   *
   * @param paths if there are any, the copy has the present state, and only these from the source
   * @param localService one that is to run on this manager if it can; empty for none
   */
  public record Request(
      Source source,
      List<String> volumes,
      List<String> paths,
      Openings openings,
      boolean checksMemory,
      String localService) {}

  /** A copy that has been checked, and for which nothing has changed yet. */
  record Plan(
      Request request,
      SavedState source,
      SavedState data,
      List<String> paths,
      SavedSwarm services,
      List<CopyMounts.Volume> volumes) {}

  /** A running copy. */
  public record Result(String source, List<String> services, List<String> volumes) {}

  private final SwarmSession session;
  private final Steps progress;
  private final TrivetClient client;
  private final SavedStates states;
  private final CopyNames names;
  private final CopyVolumes volumes;

  /** Throws INVALID_ARGUMENT if the copy cannot have that name. The client needs the root role. */
  public StackCopy(
      SwarmSession session, TrivetClient client, SavedStates states, String stack, String copy) {
    if (!copy.matches("[a-zA-Z0-9]([\\w-]{0,48}[a-zA-Z0-9])?")
        || List.of(stack, Deployment.STACK, Deployment.DRIVER_STACK).contains(copy)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'%s' cannot be the copy's name; give a new one of up to 50 letters, digits, '-' and '_'"
              .formatted(copy));
    }
    this.session = session;
    this.progress = session.progress();
    this.client = client;
    this.states = states;
    this.names = new CopyNames(stack, copy);
    this.volumes = new CopyVolumes(client.volumes(), progress, states, names);
  }

  CopyNames names() {
    return names;
  }

  /**
   * Starts the copy, in place of an earlier one, and waits until it is healthy.
   *
   * @param confirm gets a question, and returns only if the user agrees
   */
  public Result start(Request request, Consumer<String> confirm) {
    if (names.copy().equals(RestoreDrill.copyOf(names.stack()))) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a drill would remove a copy named " + names.copy() + "; choose another name");
    }
    Plan plan = plan(request);
    if (record().isPresent()) {
      confirm.accept("Replace the copy %s? Its volumes go to the trash.".formatted(names.copy()));
    }
    removeIfPresent(/* purges= */ false);
    List<String> services = create(plan);
    awaitHealthy();
    return new Result(
        plan.source().describe(),
        services,
        plan.volumes().stream().map(CopyMounts.Volume::name).toList());
  }

  /** Removes the copy, and moves its volumes to the trash. */
  public void remove(Consumer<String> confirm) {
    if (record().isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "%s is no copy of %s".formatted(names.copy(), names.stack()));
    }
    confirm.accept("Remove the copy %s? Its volumes go to the trash.".formatted(names.copy()));
    removeIfPresent(/* purges= */ false);
  }

  /** Throws CHECK_FAILED if the name belongs to anything but a copy of this stack. */
  private Optional<StackRecord> record() {
    Optional<StackRecord> record =
        StackRecord.list(session.manager(), StackRecord.Kind.COPY, "").stream()
            .filter(each -> each.name().equals(names.copy()))
            .findFirst();
    if (record.isPresent() && !record.get().stack().equals(names.stack())) {
      throw ErrorCode.CHECK_FAILED.exception(
          "%s is a copy of %s; choose another name".formatted(names.copy(), record.get().stack()));
    }
    if (record.isEmpty()
        ? StackRemoval.hasAnything(session, names.copy())
        : ownServices().stream().anyMatch(each -> !each.spec().hasLabel(Isolation.COPY_LABEL))) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the stack %s exists, and is no copy that this command has made; choose another name"
              .formatted(names.copy()));
    }
    return record;
  }

  List<Service> ownServices() {
    return Selection.ofStack(session.swarm().services(), names.copy());
  }

  Plan plan(Request request) {
    Optional<StackRecord> earlier = record();
    Map<String, VolumeRecord> existing =
        client.volumes().list().stream()
            .collect(Collectors.toMap(VolumeRecord::getName, volume -> volume));
    boolean isWhole = request.paths().isEmpty();
    // A backup also has the stacks that have been removed since.
    SavedSwarm present =
        isWhole && request.source().kind() != Source.Kind.PRESENT
            ? SwarmDefinitions.ofStack(session.manager(), names.stack())
            : SwarmDefinitions.requireStack(session.manager(), names.stack());
    List<String> mounted =
        SwarmDefinitions.volumesOf(present, existing.keySet()).stream()
            .filter(existing::containsKey)
            .toList();
    SavedStates.Scope scope = new SavedStates.Scope(names.stack(), mounted, List.of(), false);
    if (!isWhole) {
      Selection part =
          Selection.of(
              session.swarm().services(),
              existing.keySet(),
              names.stack(),
              request.volumes(),
              request.paths());
      scope = new SavedStates.Scope("", part.volumes(), part.paths(), false);
    }
    SavedState source = states.find(request.source(), scope);
    SavedState data =
        isWhole
            ? source
            : new SavedState(Source.Kind.PRESENT, "", states.clock().instant(), mounted, null);
    SavedSwarm original =
        Objects.requireNonNullElseGet(
            data.services(), () -> SwarmDefinitions.requireStack(session.manager(), names.stack()));
    if (data.services() == null && data.kind() != Source.Kind.PRESENT) {
      progress.say(data.describe() + " has no services, so the copy gets the present ones");
    }

    Set<String> known = new HashSet<>(existing.keySet());
    known.addAll(data.volumes());
    boolean isLocal = session.options().manager() instanceof DaemonAddress.Unix;
    CopyMounts mounts =
        new CopyMounts(
            names,
            request.openings(),
            SwarmDefinitions.specsOf(original),
            known,
            path -> isLocal && Files.isRegularFile(Path.of(path)),
            progress::say);
    SavedSwarm services = Isolation.of(original, names, request.openings(), mounts, progress::say);
    mounts.volumes().stream()
        .filter(volume -> !data.volumes().contains(volume.original()))
        .forEach(volume ->
            progress.say(
                "%s starts empty, because %s lacks %s"
                    .formatted(volume.name(), data.describe(), volume.original())));
    services = placed(request, original, services, existing);
    if (!request.openings().ports().isEmpty()) {
      String image = Image.of(Deployment.require(session).anyNode()).orAnyOn(session.manager());
      services = new Relays(names, request.openings(), session.managerId(), image).addTo(services);
    }

    requireFreeNames(
        services,
        mounts.volumes(),
        existing.keySet(),
        earlier.map(this::volumesOf).orElse(Set.of()));
    new Redeployment(session.manager(), progress, services)
        .check(SwarmDefinitions.specsOf(services), Set.of());
    boolean isFetched = data.kind() == Source.Kind.BACKUP;
    Map<String, Long> sizes =
        isFetched
            ? states.contentOf(data.name()).volumeBytes()
            : Maps.transformValues(existing, VolumeRecord::getUsedBytes);
    long bytes = data.volumes().stream().mapToLong(name -> sizes.getOrDefault(name, 0L)).sum();
    Room.requireSpace(
        client.cluster().status().getSpace(), isFetched ? bytes : 0, isFetched ? 0 : bytes);
    return new Plan(request, source, data, scope.paths(), services, mounts.volumes());
  }

  /** Adds the constraints that keep the copy from servers without memory. */
  private SavedSwarm placed(
      Request request, SavedSwarm original, SavedSwarm copy, Map<String, VolumeRecord> existing) {
    List<SwarmNode> servers = session.swarm().nodes().stream().filter(SwarmNode::isUsable).toList();
    List<ServiceSpec> originals = SwarmDefinitions.specsOf(original);
    Map<String, List<String>> avoided = Map.of();
    if (request.checksMemory()) {
      Map<String, Long> free = FreeMemory.of(session, servers);
      // An earlier copy makes room first.
      ownServices().stream()
          .flatMap(service -> session.swarm().tasks(service).stream())
          .filter(Task::isRunning)
          .forEach(task ->
              free.computeIfPresent(
                  task.nodeId(), (_, bytes) -> bytes + Room.memoryOf(task.spec())));
      avoided =
          Room.place(
              originals,
              servers,
              free,
              service ->
                  Selection.volumesOf(service, existing.keySet()).stream()
                      .anyMatch(name ->
                          existing
                              .getOrDefault(name, VolumeRecord.getDefaultInstance())
                              .getSpares()));
    }
    List<ServiceSpec> specs = SwarmDefinitions.specsOf(copy);
    String local =
        request.localService().isEmpty() ? "" : names.service(request.localService(), specs);
    String managerId = session.managerId();
    SavedSwarm.Builder result = copy.toBuilder();
    for (int i = 0; i < specs.size(); i++) {
      ServiceSpec spec = specs.get(i);
      List<String> tight = avoided.getOrDefault(originals.get(i).name(), List.of());
      List<String> constraints = new ArrayList<>(spec.task().constraints());
      tight.forEach(id -> constraints.add("node.id!=" + id));
      ServiceEditor editor = spec.edit();
      if (spec.name().equals(local)
          && !spec.isGlobal()
          && spec.replicas() == 1
          && !tight.contains(managerId)
          && servers.stream()
              .anyMatch(server ->
                  server.id().equals(managerId)
                      && Constraints.against(spec.task(), server).isEmpty())) {
        constraints.add("node.id==" + managerId);
      }
      editor.setConstraints(constraints);
      result
          .getServicesBuilder(i)
          .setService(SwarmDefinitions.objectOf(spec.name(), editor.json()));
    }
    return result.build();
  }

  /** What exists under one of the copy's names would otherwise become part of it. */
  private void requireFreeNames(
      SavedSwarm copy, List<CopyMounts.Volume> planned, Set<String> existing, Set<String> own) {
    List<ServiceSpec> specs = SwarmDefinitions.specsOf(copy);
    Set<String> taken = new TreeSet<>();
    Stream.concat(
            planned.stream().map(CopyMounts.Volume::name),
            SwarmDefinitions.volumesOf(copy, existing).stream())
        .filter(name -> existing.contains(name) && !own.contains(name))
        .forEach(name -> taken.add("the volume " + name));
    for (DockerNetwork network : session.swarm().networks()) {
      if (!names.copy().equals(network.spec().labels().get(Selection.STACK_LABEL))
          && copy.getNetworksList().stream()
              .anyMatch(each -> each.getName().equals(network.name()))) {
        taken.add("the network " + network.name());
      }
    }
    Set<Integer> ports =
        specs.stream()
            .flatMap(spec -> spec.ports().stream())
            .map(ServiceSpec.Port::published)
            .collect(Collectors.toSet());
    for (Service service : session.swarm().services()) {
      if (!service.spec().label(Selection.STACK_LABEL).equals(names.copy())) {
        specs.stream()
            .filter(spec -> spec.name().equals(service.name()))
            .forEach(_ -> taken.add("the service " + service.name()));
        service.spec().ports().stream()
            .filter(port -> ports.contains(port.published()))
            .forEach(
                port -> taken.add("the port %d of %s".formatted(port.published(), service.name())));
      }
    }
    if (!taken.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the copy would need %s; choose another name or port"
              .formatted(String.join(", ", taken)));
    }
  }

  /** Those of the record, and those that the driver has created for further replicas. */
  private Set<String> volumesOf(StackRecord record) {
    Set<String> own = new TreeSet<>(record.volumes().keySet());
    Set<String> onlyOfCopy =
        client.volumes().list().stream()
            .filter(volume ->
                volume.getStackOptionsCount() == 1
                    && volume.getStackOptions(0).getStack().equals(names.copy()))
            .map(VolumeRecord::getName)
            .collect(Collectors.toSet());
    ownServices()
        .forEach(service ->
            Selection.volumesOf(service.spec(), onlyOfCopy).stream()
                .filter(onlyOfCopy::contains)
                .forEach(own::add));
    return own;
  }

  /** Returns the names of the services. */
  List<String> create(Plan plan) {
    writeRecord(plan.volumes().stream().map(CopyMounts.Volume::name).toList());
    volumes.create(plan.volumes(), plan.data(), plan.request().openings().isBackedUp());
    if (!plan.paths().isEmpty()) {
      plan.volumes().stream()
          .filter(volume -> plan.source().volumes().contains(volume.original()))
          .forEach(volume -> states.restorePaths(plan.source(), plan.paths(), volume.name()));
    }
    return new Redeployment(session.manager(), progress, plan.services())
        .run(List.of(), Set.of(), _ -> {});
  }

  private void writeRecord(Collection<String> own) {
    new StackRecord(
            StackRecord.Kind.COPY,
            names.stack(),
            names.copy(),
            0,
            Maps.toMap(own, _ -> 0L),
            SavedSwarm.getDefaultInstance())
        .write(session.manager());
  }

  /**
   * Shows the last output of each service that fails. The error lacks it, because a drill's error
   * is stored, and viewers may read it.
   */
  void awaitHealthy() {
    try {
      progress.await(
          "every service of " + names.copy() + " is healthy",
          new Rollout(session, names.copy(), _ -> true)::problems);
    } catch (TrivetException e) {

      for (Service service : ownServices()) {
        session.swarm().tasks(service).stream()
            .filter(task -> task.isIn(Task.State.FAILED))
            .findFirst()
            .ifPresent(task ->
                progress.say(
                    "a task of %s has %s"
                        .formatted(service.name(), session.logs().describeEnd(task, LOG_LINES))));
      }
      throw e;
    }
  }

  void removeIfPresent(boolean purges) {
    Optional<StackRecord> record = record();
    if (record.isEmpty()) {
      return;
    }
    progress.say("remove the copy " + names.copy());
    Set<String> own = volumesOf(record.get());
    StackRemoval.run(session, names.copy());
    own.forEach(name -> volumes.remove(name, purges));
    volumes.deleteSnapshots(
        SwarmDefinitions.volumesOf(
            SwarmDefinitions.ofStack(session.manager(), names.stack()),
            client.volumes().list().stream()
                .map(VolumeRecord::getName)
                .collect(Collectors.toSet())));
    record.get().delete(session.manager());
  }
}

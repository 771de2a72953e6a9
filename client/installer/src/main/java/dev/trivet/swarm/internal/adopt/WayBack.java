package dev.trivet.swarm.internal.adopt;

import dev.trivet.errors.ErrorCode;
import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.internal.api.MountSpec;
import dev.trivet.swarm.internal.Deployment;
import dev.trivet.swarm.internal.SwarmSession;
import dev.trivet.swarm.internal.compose.ComposeProject;
import dev.trivet.swarm.internal.compose.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** {@code trivet swarm adopt --undo}. Each step can be repeated, and the checkpoint goes last. */
final class WayBack {
  private final SwarmSession session;
  private final ComposeProject project;
  private final ComposeProject.Source source;
  private final StackFile file;

  WayBack(
      SwarmSession session, ComposeProject project, ComposeProject.Source source, StackFile file) {
    this.session = session;
    this.project = project;
    this.source = source;
    this.file = file;
  }

  /** The command, which works in any directory. */
  String command() {
    List<String> words = new ArrayList<>(List.of("trivet swarm adopt --undo --yes"));
    words.add(
        (project.isStack() ? "--from-stack " : "--project-name ") + Names.quote(project.name()));
    if (!file.stack().equals(project.name())) {
      words.add("--stack " + file.stack());
    }
    if (!file.path().equals(project.directory().resolve(file.stack() + ".stack.yml"))) {
      words.add("--stack-file " + Names.quote(file.path()));
    }
    source.options().forEach(option -> words.add(Names.quote(option)));
    (source.files().isEmpty() ? List.of(source.directory()) : source.files())
        .forEach(path -> words.add(Names.quote(path)));
    return String.join(" ", words);
  }

  /** What a finished adoption has made, by its stack file. */
  Checkpoint ofFinished(String origin) {
    if (Files.notExists(file.path()) || OldContainers.servicesOf(session, file.stack()).isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "there is nothing to undo: no adoption is unfinished, and no stack %s runs from %s"
              .formatted(file.stack(), file.path()));
    }
    Json document = file.read();
    Set<String> volumes =
        document.fields("volumes").entrySet().stream()
            .filter(
                volume ->
                    volume.getValue().text("driver").equals(Deployment.DRIVER)
                        && !volume.getValue().has("external"))
            .map(
                volume ->
                    volume.getValue().has("name")
                        ? volume.getValue().text("name")
                        : file.stack() + "_" + volume.getKey())
            .collect(Collectors.toSet());
    Set<String> jobs =
        document.fields("services").entrySet().stream()
            .filter(service -> service.getValue().has("deploy", "labels", Jobs.LABEL))
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    return new Checkpoint(origin, volumes, jobs, /* mayBeInUse= */ true, Set.of());
  }

  /** Throws unless something could run in the stack's place. */
  List<Container> requireOldContainers(OldContainers old) {
    List<Container> own =
        old.find().stream().filter(each -> project.services().containsKey(each.service())).toList();
    if (!project.isStack()
        && own.isEmpty()
        && !OldContainers.servicesOf(session, file.stack()).isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the old containers of %s are gone; if their data is still there, make them again with 'docker compose create', and repeat this command"
              .formatted(project.name()));
    }
    return own;
  }

  void run(
      Checkpoint checkpoint,
      OldContainers old,
      NewVolumes volumes,
      Map<String, String> environment) {
    checkpoint.write(session.manager(), file.stack());
    StackRemoval.run(session, Trial.nameFor(file.stack()));
    if (project.isStack()) {
      session
          .progress()
          .change("deploy the old files of " + file.stack(), () -> deployOldFiles(environment));
      old.removeHolders();
    } else {
      List<Container> containers = requireOldContainers(old);
      session
          .progress()
          .change(
              "remove the stack " + file.stack(), () -> StackRemoval.run(session, file.stack()));
      old.start(
          containers,
          project.services().keySet().stream()
              .filter(service -> Jobs.isJob(project, checkpoint.jobs(), service))
              .collect(Collectors.toSet()));
    }
    Set<String> unused = new TreeSet<>(checkpoint.volumes());
    session
        .swarm()
        .services()
        .forEach(
            service ->
                service.container().mounts().stream()
                    .map(MountSpec::source)
                    .forEach(unused::remove));
    unused.forEach(volume -> volumes.remove(volume, /* purges= */ !checkpoint.mayBeInUse()));
    Checkpoint.remove(session.manager(), file.stack());
  }

  private void deployOldFiles(Map<String, String> environment) {
    List<String> command =
        new ArrayList<>(List.of("docker", "stack", "deploy", "--with-registry-auth"));
    for (Path each : source.files()) {
      command.addAll(List.of("-c", each.toString()));
    }
    command.add(file.stack());
    Program.Result result = Program.run(command, source.directory(), environment);
    if (!result.isOk()) {
      throw ErrorCode.DOCKER_FAILED.exception("Docker rejected the old files: " + result.errors());
    }
  }
}

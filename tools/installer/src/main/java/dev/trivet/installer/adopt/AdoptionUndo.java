package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.compose.ComposeProject;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * {@code trivet swarm adopt --undo}: puts back the {@link OldSettings}. Each step can be repeated.
 */
final class AdoptionUndo {
  private final SwarmSession session;
  private final ComposeProject.Source source;
  private final StackFile file;
  private final String stack;

  /** The source must have the project's name. */
  AdoptionUndo(SwarmSession session, ComposeProject.Source source, StackFile file) {
    this.session = session;
    this.source = source;
    this.file = file;
    this.stack = file.stack();
  }

  /** The command, which works in any directory and with any variables. */
  String command() {
    List<String> words = new ArrayList<>(List.of("trivet swarm adopt --undo --yes"));
    words.add(
        (source.isStack() ? "--from-stack " : "--project-name ") + Names.quote(source.name()));
    if (!stack.equals(source.name())) {
      words.add("--stack " + stack);
    }
    if (!file.path().equals(source.directory().resolve(stack + ".stack.yml"))) {
      words.add("--stack-file " + Names.quote(file.path()));
    }
    (source.files().isEmpty() ? List.of(source.directory()) : source.files())
        .forEach(path -> words.add(Names.quote(path)));
    return String.join(" ", words);
  }

  /** Fails before any change unless the old application can run again. */
  void run(Adoption.User user, Consumer<Consumer<NewVolumes>> withVolumes) {
    String origin = AdoptionState.originOf(source, session.managerId());
    Optional<AdoptionState> unfinished = AdoptionState.read(session.manager(), stack, origin);
    OldSettings old = requireOldSettings(origin, unfinished.isPresent());
    AdoptionState checkpoint =
        unfinished.orElseGet(() ->
            new AdoptionState(
                origin, old.volumes(), jobsOf(old), /* mayBeInUse= */ true, Set.of()));
    Runnable putBack = source.isStack() ? prepareStack(old) : prepareProject(old);
    if (session.progress().isDryRun()) {
      return;
    }
    user.confirm(
        "Go back to the old data of %s%s?"
            .formatted(
                source.name(),
                checkpoint.mayBeInUse() ? ", without what the stack has written" : ""));
    withVolumes.accept(volumes -> {
      checkpoint.write(session.manager(), stack);
      StackRemoval.run(session, StackDryRun.nameFor(stack));
      putBack.run();
      Set<String> unused = new TreeSet<>(checkpoint.volumes());
      unused.removeAll(mountedBy(session.swarm().services()));
      unused.forEach(volume -> volumes.remove(volume, /* purges= */ !checkpoint.mayBeInUse()));
    });
    AdoptionState.remove(session.manager(), stack);
    file.removeOldSettings();
  }

  private OldSettings requireOldSettings(String origin, boolean isUnfinished) {
    Optional<OldSettings> saved = file.readOldSettings(origin);
    List<Service> services = OldContainers.servicesOf(session, stack);
    boolean isAdopted =
        !services.isEmpty()
            && saved
                .map(old ->
                    old.volumes().isEmpty()
                        || !Collections.disjoint(old.volumes(), mountedBy(services)))
                .orElse(true);
    if (!isUnfinished && !isAdopted) {
      throw ErrorCode.CHECK_FAILED.exception(
          "there is nothing to undo: no adoption is unfinished, and no stack %s runs from %s"
              .formatted(stack, file.path()));
    }
    return saved.orElseThrow(() ->
        ErrorCode.CHECK_FAILED.exception(
            "%s does not have the old settings of %s; give the --stack-file of its adoption, or go back by hand: docs/how-to/adopt.md#go-back"
                .formatted(file.oldSettings(), source.name())));
  }

  private static Set<String> jobsOf(OldSettings old) {
    return old.starts().stream()
        .filter(OldSettings.Start::isJob)
        .map(OldSettings.Start::service)
        .collect(Collectors.toSet());
  }

  private static Set<String> mountedBy(List<Service> services) {
    return services.stream()
        .flatMap(service -> service.container().mounts().stream())
        .map(MountSpec::source)
        .collect(Collectors.toSet());
  }

  private Runnable prepareProject(OldSettings old) {
    List<Container> containers = OldContainers.ofProject(session, source.name());
    List<String> gone =
        old.starts().stream()
            .filter(start -> !start.isJob())
            .map(OldSettings.Start::service)
            .filter(
                service -> containers.stream().noneMatch(each -> each.service().equals(service)))
            .toList();
    if ((!gone.isEmpty() || containers.isEmpty())
        && !OldContainers.servicesOf(session, stack).isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the old containers of %s are gone; if their data is still there, make them again with 'docker compose create', and repeat this command"
              .formatted(gone.isEmpty() ? source.name() : String.join(", ", gone)));
    }
    return () -> {
      session
          .progress()
          .change("remove the stack " + stack, () -> StackRemoval.removeServices(session, stack));
      for (OldSettings.Start start : old.starts()) {
        containers.stream()
            .filter(container -> container.service().equals(start.service()))
            .forEach(container -> start(container, start));
      }
      StackRemoval.removeRest(session, stack);
    };
  }

  private void start(Container container, OldSettings.Start start) {
    String path = "/containers/" + container.id();
    if (OldContainers.POLICIES_WHILE_STOPPED.containsKey(start.policy())) {
      Map<String, Object> policy =
          Map.of("Name", start.policy(), "MaximumRetryCount", start.retries());
      session.manager().post(path + "/update", Json.of(Map.of("RestartPolicy", policy)));
    }
    if (!container.isRunning() && !start.isJob()) {
      session
          .progress()
          .change(
              "start " + container.name(),
              () -> session.manager().require("POST", path + "/start", null));
    }
  }

  private Runnable prepareStack(OldSettings old) {
    Set<String> existing = new HashSet<>(session.swarm().secrets().values());
    existing.addAll(session.swarm().configIds().values());

    old.specs()
        .forEach((name, spec) -> {
          Json container = new ServiceEditor(spec).container();
          Set<String> needed = new HashSet<>(ServiceSpec.parse(spec).networks());
          container.list("Secrets").forEach(secret -> needed.add(secret.text("SecretID")));
          container.list("Configs").forEach(config -> needed.add(config.text("ConfigID")));
          needed.removeIf(id ->
              existing.contains(id)
                  || session.manager().find("/networks/" + id + "?scope=swarm") != null);
          if (!needed.isEmpty()) {
            throw ErrorCode.CHECK_FAILED.exception(
                "a network, secret or config of the old %s was removed (%s), so go back by hand: docs/how-to/adopt.md#go-back"
                    .formatted(name, String.join(", ", needed)));
          }
        });
    return () -> {
      old.specs()
          .forEach(
              (name, spec) -> session.progress().change("put back " + name, () -> put(name, spec)));
      session
          .progress()
          .await(
              "the services run", new Rollout(session, stack, old.stopped()::contains)::problems);
      OldContainers.removeHolders(session.manager(), stack);
    };
  }

  private void put(String name, Json spec) {
    if (session.swarm().findService(name) == null) {
      var _ = session.swarm().create(spec);
      return;
    }
    session.swarm().update(name, service -> service.replaceWith(spec));
  }
}

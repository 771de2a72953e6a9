package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerImage;
import dev.trivet.docker.model.MountPoint;
import dev.trivet.installer.compose.ComposeProject;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Makes the {@link Plan}. It looks at the mounted paths, and changes nothing. */
public final class Planner {
  /** Swarm pulls a tag before every start. No such port exists, so nobody can publish this one. */
  private static final String LOCAL_REGISTRY = "localhost:65536/";

  private static final String SWARM_NAME = "[a-zA-Z0-9]([\\w-]{0,61}[a-zA-Z0-9])?";

  /** Compose takes these from the Docker client's settings, or makes them up. */
  private static final String ADDED_VARIABLES = "(?i)(https?|ftp|no|all)_proxy|affinity:.*";

  /**
   * What the user has chosen.
   *
   * @param stackFile absolute
   * @param keptLocal the volumes and paths that are not copied
   * @param wantsSpares whether databases get spares
   */
  public record Choices(
      String stack, Path stackFile, List<String> keptLocal, boolean wantsSpares) {}

  private final ComposeProject project;
  private final Inventory inventory;
  private final Choices choices;
  private final Findings findings = new Findings();
  private final Map<String, String> localImages = new TreeMap<>();
  private final Set<String> registryImages = new TreeSet<>();

  private Planner(ComposeProject project, Inventory inventory, Choices choices) {
    this.project = project;
    this.inventory = inventory;
    this.choices = choices;
  }

  public static Plan plan(ComposeProject project, Inventory inventory, Choices choices) {
    return new Planner(project, inventory, choices).plan();
  }

  private Plan plan() {
    MountedFiles files =
        new MountedFiles(project, choices.stackFile().resolveSibling(".").normalize(), findings);
    Storage storage = new Storage(project, inventory, choices, findings, files);
    Networks networks = new Networks(project, inventory.swarm(), choices.stack(), findings);
    List<Draft> drafts = new ArrayList<>();
    project
        .services()
        .forEach(
            (name, source) -> drafts.add(new Draft(name, source, inventory.containersOf(name))));
    for (Draft service : drafts) {
      service.isJob = Jobs.isJob(project, inventory.jobs(), service.name);
      chooseImage(service);
      new Settings(project.isStack(), findings).convert(service);
      files.convertDeclared(service);
      storage.convert(service);
      networks.convert(service);
      service.containers.forEach(container -> compare(service, container));
      if (!project.isStack()) {
        HealthChecks.check(service, findings);
      }
    }
    List<Plan.Volume> volumes = storage.finish();
    Json document =
        Json.object().put("version", "3.9").put("services", advise(drafts, volumes, networks));
    checkServices(document.fields("services").keySet());
    if (!storage.definitions().fields().isEmpty()) {
      document.put("volumes", storage.definitions());
    }
    document.put("networks", networks.definitions());
    files.definitions().fields().forEach(document::put);
    Variables variables = new Variables(project.model(), project.literals());
    return new Plan(
        variables.extract(document),
        variables.values(),
        volumes,
        localImages,
        List.copyOf(registryImages),
        List.copyOf(findings.mounts),
        List.copyOf(findings.notes),
        List.copyOf(findings.obstacles),
        List.copyOf(findings.mismatches));
  }

  private Json advise(List<Draft> drafts, List<Plan.Volume> volumes, Networks networks) {
    FailoverAdvice advice = new FailoverAdvice(project, findings);
    Json services = Json.object();
    for (Draft service : drafts) {
      List<Plan.Volume> own =
          volumes.stream().filter(each -> each.services().contains(service.name)).toList();
      advice.apply(service, own, networks.overlaysOf(service));
      Json deploy = service.target.at("deploy");
      service.target.remove("deploy"); // It reads best at the end.
      services.put(service.name, service.target.put("deploy", deploy));
    }
    return services;
  }

  private void checkServices(Set<String> names) {
    if (names.isEmpty()) {
      findings.obstacle("the project has no service; if they all have profiles, use --profile");
    }
    names.stream()
        .map(name -> choices.stack() + "_" + name)
        .filter(name -> !name.matches(SWARM_NAME))
        .forEach(name ->
            findings.obstacle(
                "swarm rejects the service name %s; it takes up to 63 letters, digits, '-' and '_'",
                name));
    inventory.containers().stream()
        .filter(container ->
            container.isRunning() && !project.services().containsKey(container.service()))
        .forEach(container ->
            findings.mismatch(
                "%s: it runs, but is not in the files; name its file or --profile, or stop it",
                container.service()));
  }

  /** Names exactly the image that runs: on another server, its tag may mean a newer version. */
  private void chooseImage(Draft service) {
    String declared = service.source.text("image");
    Optional<DockerImage> found =
        Stream.concat(
                service.containers.stream().map(container -> container.inspected().imageId()),
                declared.isEmpty()
                    ? Stream.of("-", "_")
                        .map(separator -> project.name() + separator + service.name)
                    : Stream.of(declared))
            .flatMap(name -> inventory.images().apply(name).stream())
            .findFirst();
    String name = declared.isEmpty() ? project.name() + "-" + service.name : declared;
    if (found.isEmpty()) {
      service.target.put("image", name);
      if (project.isStack()) {
        findings.note(
            "%s: this server lacks its image, so its anonymous volumes are unknown; like any restart, the update deletes them",
            service.name);
      } else {
        findings.mismatch(
            "%s: this server lacks the image %s, which may declare volumes", service.name, name);
      }
      return;
    }
    DockerImage image = found.get();
    service.image = image;
    String tagged = name.replaceFirst("@.*", "");
    String repository =
        tagged.replaceFirst(":[^/]*$", "").replaceFirst("^docker\\.io/(library/)?", "");
    Optional<String> digest =
        image.digests().stream()
            .filter(each -> each.startsWith(repository + "@") && !each.startsWith(LOCAL_REGISTRY))
            .filter(_ -> project.isStack() || !service.source.has("build"))
            // The containerd image store gives every image its id as a digest, also a local one.
            .filter(
                each -> !each.endsWith("@" + image.id()) || inventory.swarm().canPull().test(each))
            .findFirst();
    if (digest.isPresent()) {
      name = tagged + digest.get().substring(repository.length());
      registryImages.add(name);
    } else {
      String id = image.id();
      name =
          "%s%s:%s"
              .formatted(
                  LOCAL_REGISTRY,
                  Names.slug(repository.replace(LOCAL_REGISTRY, "")).toLowerCase(Locale.ROOT),
                  id.replace("sha256:", "").substring(0, 12));
      localImages.put(name, id);
    }
    service.target.put("image", name);
  }

  /** The files are a safe guide only if the container was made from them and these variables. */
  private void compare(Draft service, Container container) {
    Map<String, String> actual = Settings.entries(container.inspected().environment());
    Map<String, String> defaults = service.imageVariables();
    Map<String, String> expected = Settings.entries(service.source.at("environment"));
    service.source.fields("environment").keySet().stream()
        .filter(key -> !expected.containsKey(key) && actual.containsKey(key))
        .forEach(key -> expected.put(key, defaults.getOrDefault(key, "")));
    expected.forEach((key, value) -> {
      if (!value.equals(actual.get(key)) && !(project.isStack() && value.contains("{{"))) {
        findings.mismatch("%s: its container has another value for %s", service.name, key);
      }
    });
    actual.forEach((key, value) -> {
      if (service.image != null
          && !expected.containsKey(key)
          && !value.equals(defaults.get(key))
          && !key.matches(ADDED_VARIABLES)) {
        findings.mismatch("%s: its container has %s, and the files do not", service.name, key);
      }
    });
    Map<String, String> mounted = new HashMap<>();
    for (MountPoint mount : container.mounts()) {
      String target = Mount.normalize(mount.destination());
      if (!mount.isAnonymous() && !isConfigOrSecret(service, target)) {
        mounted.put(
            target, mount.name().isEmpty() ? Mount.normalize(mount.source()) : mount.name());
      }
    }
    for (Json item : service.source.list("volumes")) {
      Mount mount = Mount.parse(item);
      if (!mount.source().isEmpty()) {
        String source =
            mount.type().equals("bind")
                ? project.directory().resolve(mount.source()).normalize().toString()
                : project.nameOf("volumes", mount.source());
        String found = mounted.remove(mount.target());
        if (!source.contains("{{") && (found == null || !isSame(found, source))) {
          findings.mismatch(
              "%s: its container does not have %s at %s", service.name, source, mount.target());
        }
      }
    }
    mounted.forEach((target, source) ->
        findings.mismatch(
            "%s: its container has %s at %s, and the files do not", service.name, source, target));
  }

  private static boolean isSame(String first, String second) {
    return first.equals(second)
        || (first.startsWith("/")
            && Storage.real(Path.of(first)).equals(Storage.real(Path.of(second))));
  }

  /** Compose makes bind mounts of them. */
  private static boolean isConfigOrSecret(Draft service, String target) {
    return Stream.of("configs", "secrets")
        .flatMap(kind -> service.source.list(kind).stream())
        .map(item ->
            item.has("target")
                ? item.text("target")
                : item.has("source") ? item.text("source") : item.text())
        .anyMatch(name -> List.of(name, "/" + name, "/run/secrets/" + name).contains(target));
  }
}

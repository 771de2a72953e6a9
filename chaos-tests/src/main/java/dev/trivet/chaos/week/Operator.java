package dev.trivet.chaos.week;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.docker.model.Service;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Deploys the applications, and knows what should run. Confined to one thread, unless noted. */
final class Operator {
  /** From this time on, a version below {@code newest} may start. */
  record Rollback(App app, long millis, int newest) {}

  private static final class Deployed {
    final Map<Integer, Release> releases = new HashMap<>();
    volatile Release current;

    /** What {@code docker service rollback} would return to; null if that is no release. */
    @Nullable Release previous;

    long updatedMillis;

    /** Since when clients should be served. */
    volatile long expectedMillis = Long.MAX_VALUE;

    Deployed(Release first) {
      current = first;
      releases.put(first.version(), first);
    }
  }

  private final Lab lab;
  private final Provider provider;
  private final Causes causes;
  private final Records records;
  private final String image;
  private final Map<App, Deployed> apps = new EnumMap<>(App.class);
  private final List<Rollback> rollbacks = new ArrayList<>();
  private int logins;

  Operator(Lab lab, Provider provider, Causes causes, Records records, String image) {
    this.lab = lab;
    this.provider = provider;
    this.causes = causes;
    this.records = records;
    this.image = image;
    Stream.of(App.values()).forEach(app -> apps.put(app, new Deployed(Release.first(app))));
  }

  private Deployed of(App app) {
    return Objects.requireNonNull(apps.get(app));
  }

  /** Any thread may call this. */
  Release current(App app) {
    return of(app).current;
  }

  /**
   * Since when the application should serve; in the future if it should not. Any thread may call
   * this.
   */
  long expectedSince(App app) {
    return of(app).expectedMillis;
  }

  List<Rollback> rollbacks() {
    return List.copyOf(rollbacks);
  }

  void deployAll() {
    for (App app : App.values()) {
      deploy(current(app), "");
    }
    type(
        "docker service create --detach --no-resolve-image --name clients --mode global --endpoint-mode dnsrr --network %s --restart-delay 1s --stop-signal KILL %s /records/client"
            .formatted(Release.NETWORK, scriptOptions()));
  }

  private String scriptOptions() {
    return "--mount type=bind,src=%s,dst=/records --mount type=bind,src=/bin/busybox,dst=/busybox,ro --entrypoint sh %s"
        .formatted(records.directory, image);
  }

  void run(Step step) {
    switch (step.kind()) {
      case DEPLOY -> deploy(step);
      case ROLLBACK -> rollBack(step.app());
      case SCALE -> scale(step.app(), step.number());
      case REDEPLOY ->
          whileStopped(
              step.app(),
              () -> {
                type("docker stack rm " + step.app().stack());
                deploy(current(step.app()), "");
              });
      case JOB ->
          type(
              "docker service rm job || true; docker service create --detach --no-resolve-image --name job --mode replicated-job --restart-condition on-failure --mount src=%s,dst=/files,volume-driver=trivet %s /records/job"
                  .formatted(App.WEB.volume(), scriptOptions()));
      default -> throw new AssertionError(step);
    }
  }

  private void deploy(Step step) {
    App app = step.app();
    String how = step.arguments().get(1);
    Set<String> options = Set.copyOf(step.arguments().subList(2, step.arguments().size()));
    switch (how) {
      case "same" -> deploy(current(app), "");
      case "login" -> {
        String token = Base64.getEncoder().encodeToString(("ci:token-" + ++logins).getBytes(UTF_8));
        type(
            "mkdir -p ~/.docker; echo '{\"auths\": {\"https://index.docker.io/v1/\": {\"auth\": \"%s\"}}}' >~/.docker/config.json"
                .formatted(token));
        deploy(current(app), " --with-registry-auth");
      }
      case "twice" -> {
        deployNext(app, Set.of(), false);
        deployNext(app, options, false);
      }
      default -> deployNext(app, options, how.equals("broken"));
    }
  }

  void deployNext(App app, Set<String> options, boolean isBroken) {
    Deployed deployed = of(app);
    Release before = deployed.current;
    Release next =
        new Release(app, deployed.releases.size() + 1, app.usualReplicas, options, isBroken);
    deployed.releases.put(next.version(), next);
    causes.begin(app);
    deploy(next, "");
    deployed.previous = before;
  }

  private void deploy(Release release, String flags) {
    Deployed deployed = of(release.app());
    String name =
        "stacks/%s-%d-%d.yml"
            .formatted(release.app().stack(), release.version(), release.replicas());
    type(
        "docker stack deploy --resolve-image never%s -c %s %s"
            .formatted(
                flags,
                lab.write(name, release.stackFile(image, records.directory)),
                release.app().stack()));
    deployed.updatedMillis = lab.now();
    setCurrent(release);
  }

  private void setCurrent(Release release) {
    Deployed deployed = of(release.app());
    deployed.current = release;
    deployed.previous = null;
    deployed.expectedMillis =
        release.replicas() == 0 ? Long.MAX_VALUE : Math.min(deployed.expectedMillis, lab.now());
  }

  /** Without a change to undo, the operator deploys the version before. */
  private void rollBack(App app) {
    Deployed deployed = of(app);
    Release before = deployed.previous;
    Release older = deployed.releases.get(deployed.current.version() - 1);
    if (older == null) {
      return;
    }
    causes.begin(app);
    rollbacks.add(new Rollback(app, lab.now(), deployed.releases.size()));
    // Swarm may have rolled back by itself, and a second rollback would undo the first.
    if (before == null || deployed.current.options().contains("rollback")) {
      deploy(before == null ? older : before, "");
      return;
    }
    String version =
        "docker service inspect -f '{{index .Spec.TaskTemplate.ContainerSpec.Labels \"%s\"}}' %s"
            .formatted(Release.VERSION, app.service());
    type(
        "[ $(%s) != %d ] || docker service rollback --detach %s"
            .formatted(version, deployed.current.version(), app.service()));
    deployed.updatedMillis = lab.now();
    // If a driver had ended the update, it completes the rollback.
    type("[ $(%s) = %d ]".formatted(version, before.version()));
    setCurrent(before);
  }

  void scale(App app, int replicas) {
    // One replica fewer may be the one that runs.
    if (replicas < current(app).replicas()) {
      causes.begin(app);
    }
    type("docker service scale --detach " + app.service() + "=" + replicas);
    setCurrent(current(app).withReplicas(replicas));
  }

  /** Runs commands that stop the application, and start it again. */
  void whileStopped(App app, Runnable commands) {
    causes.begin(app);
    of(app).expectedMillis = Long.MAX_VALUE;
    commands.run();
    setCurrent(current(app));
  }

  /** Runs commands that stop the application, and start an earlier version of it. */
  void goBackTo(Release release, Runnable commands) {
    rollbacks.add(new Rollback(release.app(), lab.now(), of(release.app()).releases.size()));
    whileStopped(release.app(), commands);
    setCurrent(release);
  }

  /** Deploys a version that works, unless one is deployed. Returns whether it did. */
  boolean fix(App app) {
    boolean needsFix = current(app).isBroken() || current(app).replicas() == 0;
    if (needsFix) {
      deployNext(app, Set.of(), false);
    }
    return needsFix;
  }

  /**
   * Responds to an update that swarm has paused or rolled back, as the stack file asks, because the
   * version is broken or a server has failed meanwhile.
   */
  void review(App app, Service service) {
    Deployed deployed = of(app);
    Release current = deployed.current;
    boolean wasDisturbed = provider.mayHaveDisturbed(deployed.updatedMillis);
    Release inSwarm =
        deployed.releases.get(
            Integer.parseInt(service.container().labels().getOrDefault(Release.VERSION, "0")));
    Service.Update update = service.update();
    if (inSwarm != null
        && inSwarm.version() != current.version()
        && (current.isBroken() || wasDisturbed)) {
      lab.comment("swarm has rolled " + app.service() + " back to version " + inSwarm.version());
      rollbacks.add(new Rollback(app, deployed.updatedMillis, deployed.releases.size()));
      setCurrent(inSwarm.withReplicas((int) service.spec().replicas()));
    } else if (inSwarm != null && inSwarm.version() != current.version()) {
      throw new Stopped(
          "swarm has rolled %s back to version %d for no fault"
              .formatted(app.service(), inSwarm.version()));
    } else if (update != null
        && update.state().endsWith("paused")
        && !current.isBroken()
        && wasDisturbed
        && !provider.hasFault()) {
      lab.comment("a fault has made swarm pause the update of " + app.service());
      causes.begin(app);
      deploy(current, "");
    }
  }

  private String type(String command) {
    return lab.type(provider.healthyServer(), command);
  }
}

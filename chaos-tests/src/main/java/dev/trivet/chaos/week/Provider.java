package dev.trivet.chaos.week;

import dev.trivet.chaos.environment.Shim;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** What happens to the servers. One of them at most is faulty at a time. Confined to one thread. */
final class Provider {
  /** The subject of the causes that last until all servers are well. */
  static final String SERVERS = "servers";

  // The manual's limits: a longer gap moves services, and after a longer stall swarm does.
  private static final int HARMLESS_GAP_SECONDS = 5;
  private static final int HARMLESS_STALL_SECONDS = 15;

  /** After a longer gap or stall, the other writers of a shared volume may fence the mount. */
  private static final int WITHIN_LEASE_SECONDS = 2;

  private static final String CLOCK_FILE = "/clock";

  /**
   * Swarm holds a failure against an update for about this long, if it has to wait for a server.
   */
  private static final long UPDATE_MILLIS = 60_000;

  /** An update needs no longer than this for its mounts, which a stopping driver rejects. */
  private static final long MOUNT_MILLIS = 15_000;

  /** The times at which an update began whose tasks may fail through no fault of their version. */
  private record Disturbance(long beginMillis, long endMillis) {}

  private record Fault(Step.Kind kind, int server, long beginMillis, Runnable undo) {}

  private final Lab lab;
  private final Observer observer;
  private final Causes causes;
  private final Runnable awaitServers;
  private final List<Disturbance> disturbances = new ArrayList<>();
  private @Nullable Fault fault;
  private boolean mayBeUnwell;
  private int upgrades;

  /** The server that the last fault hit, until all are well; otherwise 0. Other threads read it. */
  private volatile int suspect;

  /**
   * @param awaitServers returns once all servers are well
   */
  Provider(Lab lab, Observer observer, Causes causes, Runnable awaitServers) {
    this.lab = lab;
    this.observer = observer;
    this.causes = causes;
    this.awaitServers = awaitServers;
  }

  /**
   * Lets {@link Step.Kind#CLOCK} step the clock of the image's programs. Returns the Dockerfile's
   * lines.
   */
  static String clockShim(Lab lab) throws IOException {
    Path directory = Files.createDirectories(lab.directory.resolve("image"));
    Files.write(directory.resolve("clock"), new byte[4096]);
    return "COPY %s clock /\nENV LD_PRELOAD=/%1$s NODE_SHIM=%s\n"
        .formatted(Shim.compile(directory).getFileName(), CLOCK_FILE);
  }

  /** A server on which the operator can work. Any thread may call this. */
  int healthyServer() {
    return suspect == 1 ? 2 : 1;
  }

  boolean hasFault() {
    return fault != null;
  }

  /** Whether a fault makes the cluster slow or short of room. */
  boolean hindersCopies() {
    return fault != null && (fault.kind() == Step.Kind.FILL || fault.kind() == Step.Kind.LOSS);
  }

  void noteWell() {
    mayBeUnwell = false;
    suspect = 0;
    causes.end(SERVERS);
  }

  boolean mayHaveDisturbed(long updatedMillis) {
    return (fault != null
            && disturbsWhileItLasts(fault)
            && fault.beginMillis() - UPDATE_MILLIS <= updatedMillis)
        || disturbances.stream()
            .anyMatch(
                each -> each.beginMillis() <= updatedMillis && updatedMillis <= each.endMillis());
  }

  private static boolean disturbsWhileItLasts(Fault fault) {
    return fault.kind() == Step.Kind.CUT || fault.kind() == Step.Kind.LOSS;
  }

  /** Ends the lasting fault, if there is one, without waiting. */
  void end() {
    Fault ended = fault;
    if (ended != null) {
      ended.undo().run();
      fault = null;
      if (disturbsWhileItLasts(ended)) {
        disturbances.add(
            new Disturbance(ended.beginMillis() - UPDATE_MILLIS, lab.now() + UPDATE_MILLIS));
      }
    }
  }

  /** Ends the lasting fault, and waits until all servers are well. */
  void repair() {
    end();
    if (mayBeUnwell) {
      lab.comment("wait until all servers are well");
      awaitServers.run();
      noteWell();
    }
  }

  void run(Step step) {
    switch (step.kind()) {
      case END -> end();
      case PRUNE -> prune(resolve(step));
      default -> {
        repair();
        mayBeUnwell = true;
        long began = lab.now();
        int server = step.arguments().isEmpty() ? 0 : resolve(step);
        suspect = server;
        if (inflict(step, server)) {
          disturbances.add(new Disturbance(began - UPDATE_MILLIS, lab.now() + UPDATE_MILLIS));
        }
      }
    }
  }

  /**
   * Types a command until it succeeds. With a time, it is first started on a server that then loses
   * its power, and typed again on another one when all are back.
   */
  void type(String command, @Nullable Duration powerCut) {
    if (powerCut != null) {
      repair();
      lab.type(
          3,
          "setsid --fork bash %s </dev/null >interrupted.log 2>&1"
              .formatted(lab.write("interrupted.sh", command)));
      lab.sleep(powerCut);
      run(Step.parse("cut 3"));
      repair();
    }
    lab.type(healthyServer(), command);
  }

  /** Returns whether it may make tasks fail. */
  private boolean inflict(Step step, int server) {
    switch (step.kind()) {
      case UPGRADE -> upgrade();
      case RESTART_DRIVER -> {
        causes.begin(
            SERVERS,
            container ->
                container.server() == server && container.service().equals(Observer.DRIVER));
        disturbances.add(new Disturbance(lab.now() - MOUNT_MILLIS, lab.now()));
        lab.type(server, "docker restart " + Observer.DRIVER);
      }
      case CLOCK -> {
        setClock(server, step.number());
        last(step, server, () -> setClock(server, 0));
      }
      case FILL -> {
        lab.type(
            server,
            "fallocate -l $(($(df -B1 --output=avail /srv | tail -n 1) - 500000000)) /srv/filler");
        last(step, server, () -> lab.type(server, "rm /srv/filler"));
      }
      default -> {
        disrupt(step, server);
        return true;
      }
    }
    return false;
  }

  private void disrupt(Step step, int server) {
    switch (step.kind()) {
      case RESTART_DOCKER -> {
        expose(server);
        lab.control("restart-docker " + server);
      }
      case REBOOT -> {
        expose(server);
        reboot(server);
      }
      case GAP ->
          interrupt(server, step.number(), HARMLESS_GAP_SECONDS, "partition " + server, "heal");
      case FREEZE ->
          interrupt(
              server, step.number(), HARMLESS_STALL_SECONDS, "pause " + server, "resume " + server);
      case CUT_ALL -> {
        Lab.SERVERS.forEach(this::expose);
        Lab.SERVERS.forEach(each -> lab.control("kill-node " + each));
        lab.control("up --bare");
      }
      case SHUT_DOWN_ALL -> {
        Lab.SERVERS.forEach(this::expose);
        lab.control("shut-down-all");
        lab.control("up --bare");
      }
      case DRAIN -> {
        expose(server);
        lab.type(healthyServer(), "trivet swarm maintenance start " + lab.address(server));
        last(
            step,
            server,
            () -> {
              reboot(server);
              lab.type(healthyServer(), "trivet swarm maintenance end " + lab.address(server));
            });
      }
      case CUT -> {
        expose(server);
        lab.control("kill-node " + server);
        last(step, server, () -> lab.control("start-node " + server));
      }
      case LOSS -> {
        exposeSharedVolume(server);
        lab.control("loss " + server + " " + step.number());
        last(step, server, () -> lab.control("heal"));
      }
      default -> throw new AssertionError(step);
    }
  }

  private void last(Step step, int server, Runnable undo) {
    fault = new Fault(step.kind(), server, lab.now(), undo);
  }

  private void interrupt(int server, int seconds, int harmlessSeconds, String begin, String end) {
    if (seconds > harmlessSeconds) {
      expose(server);
    }
    // The lab times it, so that its own commands do not make it longer.
    lab.control("briefly " + seconds + " " + begin + " -- " + end);
    if (seconds > WITHIN_LEASE_SECONDS) {
      exposeSharedVolume(server);
    }
  }

  private void expose(int server) {
    causes.begin(SERVERS, container -> container.server() == server);
  }

  private void exposeSharedVolume(int server) {
    causes.begin(
        SERVERS,
        container -> container.server() == server && container.service().equals(App.WEB.service()));
  }

  private void reboot(int server) {
    lab.control("shut-down " + server);
    lab.control("start-node " + server);
  }

  /** The lab has no registry, so a server that runs nothing must keep its images. */
  private void prune(int server) {
    lab.type(server == suspect ? healthyServer() : server, "docker system prune --all --force");
  }

  private void upgrade() {
    String next = "trivet-week:" + ++upgrades;
    causes.begin(SERVERS, container -> container.service().startsWith("trivet"));
    lab.type(
        1,
        "printf 'FROM %%s\\nLABEL upgrade=%d\\n' \"$(docker inspect -f '{{.Image}}' %s)\" | DOCKER_BUILDKIT=0 docker build -q -t %s -"
            .formatted(upgrades, Observer.DRIVER, next));
    lab.type(1, "trivet swarm upgrade --image " + next);
  }

  private void setClock(int server, long aheadSeconds) {
    String bytes =
        IntStream.range(0, Long.BYTES)
            .mapToObj(index -> "\\%03o".formatted((aheadSeconds >> (8 * index)) & 0xff))
            .collect(Collectors.joining());
    lab.type(
        server,
        "for c in $(docker ps -q -f name=trivet_node -f name=%s); do printf '%s' | docker exec -i $c /bin/busybox dd of=%s conv=notrunc; done"
            .formatted(Observer.DRIVER, bytes, CLOCK_FILE));
  }

  private int resolve(Step step) {
    String name = step.arguments().getFirst();
    if (name.equals("leader")) {
      return lab.type(
                  healthyServer(),
                  "docker node ls --format '{{.Hostname}} {{.ManagerStatus}}' | grep Leader")
              .charAt(1)
          - '0';
    }
    return name.matches("\\d")
        ? Integer.parseInt(name)
        : observer.running(App.named(name).service()).stream()
            .max(Comparator.comparing(Observer.Container::slot))
            .map(Observer.Container::server)
            .orElse(2);
  }
}

package dev.trivet.chaos.week;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes snapshots and backups, restores them, and reads what the applications hold. Confined to one
 * thread.
 */
final class Restores {
  private static final Duration READ_LIMIT = Duration.ofMinutes(2);

  /** The writes that had not ended when a copy began, up to the end of its restore. */
  record Discarded(long fromMillis, long toMillis) {}

  /** All elements of an application. */
  record Read(long beginMillis, long endMillis, List<String> elements) {}

  /** Only a snapshot is restored with its release. */
  private record Copy(String name, long beginMillis, @Nullable Release release) {}

  private final Lab lab;
  private final Provider provider;
  private final Operator operator;
  private final Observer observer;
  private final Runnable settle;
  private final String image;
  private final Map<App, Copy> snapshots = new EnumMap<>(App.class);
  private final Map<String, List<Discarded>> discarded = new HashMap<>();
  private final Map<String, List<Read>> reads = new HashMap<>();
  private @Nullable Copy backup;

  Restores(
      Lab lab,
      Provider provider,
      Operator operator,
      Observer observer,
      Runnable settle,
      String image) {
    this.image = image;
    this.lab = lab;
    this.provider = provider;
    this.operator = operator;
    this.observer = observer;
    this.settle = settle;
  }

  List<Discarded> discarded(String target) {
    return discarded.getOrDefault(target, List.of());
  }

  List<Read> reads(String target) {
    return reads.getOrDefault(target, List.of());
  }

  void run(Step step) {
    switch (step.kind()) {
      case SNAPSHOT -> takeSnapshot(step.app(), step.powerCut());
      case BACKUP -> takeBackup();
      case RESTORE -> restore(step.app(), step.arguments().contains("backup"), step.powerCut());
      case CLONE -> withNotes(() -> cloneNotes(step.powerCut()));
      case DRILL -> withNotes(() -> drillNotes(step.powerCut()));
      default -> throw new AssertionError(step);
    }
  }

  /**
   * The applications write to this machine's records, which a copy cannot reach. So a stack of its
   * own is copied, and its volume has a note that only one container writes.
   */
  private void withNotes(Runnable steps) {
    provider.repair();
    Path file =
        lab.write(
            "stacks/notes.yml",
            """
            version: "3.8"
            services:
              app:
                image: "%s"
                entrypoint: [sh, -c, "test -s /notes/first || echo $$HOSTNAME >/notes/first; sync /notes/first; sleep 1d"]
                stop_signal: SIGKILL
                volumes: ["notes:/notes"]
                deploy: {endpoint_mode: dnsrr, labels: {dev.trivet.local: "true"}}
            volumes: {notes: {driver: trivet}}
            """
                .formatted(image));
    provider.type(
        "docker stack deploy --resolve-image never -c %s notes; trivet volume files cat notes_notes:/first | grep ."
            .formatted(file),
        null);
    steps.run();
    provider.type("docker stack rm notes", null);
  }

  private void cloneNotes(@Nullable Duration powerCut) {
    provider.type("trivet swarm clone notes notes-copy --yes", powerCut);
    provider.type(
        "cmp <(trivet volume files cat notes_notes:/first) <(trivet volume files cat notes-copy_notes:/first)",
        null);
    provider.type("trivet swarm clone notes notes-copy --remove --yes", null);
  }

  private void drillNotes(@Nullable Duration powerCut) {
    provider.type(
        "trivet swarm drill notes --backup %s %s --in app --run \"grep -x $(trivet volume files cat notes_notes:/first) /notes/first\""
            .formatted(takeBackup().name(), repository()),
        powerCut);
  }

  private Copy takeSnapshot(App app, @Nullable Duration powerCut) {
    // The snapshot has the services, so they must be of one version that works.
    var _ = operator.fix(app);
    settle.run();
    Copy copy = new Copy("at-" + lab.now(), lab.now(), operator.current(app));
    // A failed attempt may have taken it.
    provider.type(
        "trivet swarm snapshot %1$s %2$s || trivet swarm snapshot %1$s --list | grep '%2$s .*Z  *saved'"
            .formatted(app.stack(), copy.name()),
        powerCut);
    snapshots.put(app, copy);
    return copy;
  }

  private Copy takeBackup() {
    long began = lab.now();
    Copy copy =
        new Copy(
            lab.type(
                provider.healthyServer(),
                "echo the-key-of-this-week >%s; trivet backup create -o value %s 2>backup.log || { cat backup.log; false; }"
                    .formatted(keyFile(), repository())),
            began,
            null);
    backup = copy;
    return copy;
  }

  private String repository() {
    return "--repo " + lab.directory.resolve("backups") + " --repo-key-file " + keyFile();
  }

  private Path keyFile() {
    return lab.directory.resolve("backup.key");
  }

  private void restore(App app, boolean isFromBackup, @Nullable Duration powerCut) {
    if (provider.hindersCopies()) {
      provider.repair();
    }
    Copy known = isFromBackup ? backup : snapshots.get(app);
    Copy copy = known != null ? known : isFromBackup ? takeBackup() : takeSnapshot(app, null);
    var _ = operator.fix(app);
    // The restore would hide a write that was lost before it.
    settle.run();
    read(app);
    String source =
        isFromBackup
            ? "--data-only --backup " + copy.name() + " " + repository()
            : "--snapshot " + copy.name();
    try {
      Runnable command =
          () -> provider.type("trivet swarm restore --yes " + app.stack() + " " + source, powerCut);
      Release saved = copy.release();
      if (saved == null) {
        operator.whileStopped(app, command);
      } else {
        operator.goBackTo(saved, command);
      }
    } finally {
      discarded
          .computeIfAbsent(app.stack(), _ -> new ArrayList<>())
          .add(new Discarded(copy.beginMillis(), lab.now()));
    }
    if (isFromBackup) {
      // The present snapshots have gone to the trash.
      snapshots.remove(app);
    }
  }

  void read(App app) {
    read(
        app.stack(),
        () ->
            inContainer(
                    app,
                    app.isDatabase()
                        ? "psql -XAtq -U postgres -c 'select * from elements'"
                        : "ls /files")
                .map(output -> output.lines().toList()));
  }

  void read(String target, Supplier<Optional<List<String>>> reader) {
    long end = lab.now() + READ_LIMIT.toMillis();
    while (lab.now() < end) {
      long began = lab.now();
      Optional<List<String>> elements = reader.get();
      if (elements.isPresent()) {
        reads
            .computeIfAbsent(target, _ -> new ArrayList<>())
            .add(new Read(began, lab.now(), elements.get()));
        return;
      }
      Lab.pause(Duration.ofSeconds(2));
    }
    throw new Stopped("the data of " + target + " cannot be read");
  }

  /** Empty if no container of the application runs, or the command fails. */
  Optional<String> inContainer(App app, String command) {
    return observer.running(app.service()).stream()
        .findFirst()
        .map(container ->
            lab.attempt(
                container.server(), "timeout 60 docker exec " + container.id() + " " + command))
        .filter(Lab.Ended::isOk)
        .map(Lab.Ended::output);
  }
}

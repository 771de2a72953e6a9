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

  private record Copy(String name, long beginMillis) {}

  private final Lab lab;
  private final Provider provider;
  private final Operator operator;
  private final Observer observer;
  private final Runnable settle;
  private final Map<App, Copy> snapshots = new EnumMap<>(App.class);
  private final Map<String, List<Discarded>> discarded = new HashMap<>();
  private final Map<String, List<Read>> reads = new HashMap<>();
  private @Nullable Copy backup;

  Restores(Lab lab, Provider provider, Operator operator, Observer observer, Runnable settle) {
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
      case SNAPSHOT -> takeSnapshot(step.app());
      case BACKUP -> takeBackup();
      case RESTORE -> restore(step.app(), step.arguments().getLast().equals("backup"));
      default -> throw new AssertionError(step);
    }
  }

  private Copy takeSnapshot(App app) {
    Copy copy = new Copy("at-" + lab.now(), lab.now());
    String name = app.volume() + " " + copy.name();
    // A failed attempt may have taken it.
    lab.type(
        provider.healthyServer(),
        "trivet volume snapshot create %s || trivet volume snapshot ls %s | grep %s"
            .formatted(name, app.volume(), copy.name()));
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
            began);
    backup = copy;
    return copy;
  }

  private String repository() {
    return "--repo " + lab.directory.resolve("backups") + " --repo-key-file " + keyFile();
  }

  private Path keyFile() {
    return lab.directory.resolve("backup.key");
  }

  private void restore(App app, boolean isFromBackup) {
    if (provider.hindersCopies()) {
      provider.repair();
    }
    Copy known = isFromBackup ? backup : snapshots.get(app);
    Copy copy = known != null ? known : isFromBackup ? takeBackup() : takeSnapshot(app);
    var _ = operator.fix(app);
    // The restore would hide a write that was lost before it.
    settle.run();
    read(app);
    String source =
        isFromBackup ? "--backup " + copy.name() + " " + repository() : "--snapshot " + copy.name();
    try {
      operator.whileStopped(
          app,
          () ->
              lab.type(
                  provider.healthyServer(),
                  "trivet swarm restore --yes " + app.stack() + " " + source));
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

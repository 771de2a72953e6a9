package dev.trivet.upgrade;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.local.MountProcess;
import dev.trivet.local.Python;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Named kernel mounts of one shared volume, each with a process that runs {@code counter.py}. */
final class LockedCounter implements AutoCloseable {
  private record Replica(MountProcess mount, Process program, Path values) {}

  private final Path directory;
  private final String volume;
  private final boolean syncs;
  private final Map<String, Replica> replicas = new TreeMap<>();
  private final List<Path> valueFiles = new ArrayList<>();

  /**
   * @param syncs whether a value is durable when it is confirmed
   */
  LockedCounter(Path directory, String volume, boolean syncs) {
    this.directory = directory;
    this.volume = volume;
    this.syncs = syncs;
  }

  void start(String name, Version version, List<String> endpoints)
      throws IOException, InterruptedException {
    Path mountpoint = directory.resolve("mount-" + name);
    Path values = directory.resolve("values-" + valueFiles.size());
    ProcessBuilder program =
        new ProcessBuilder(
                Python.command(Python.file("posix/counter.py"), mountpoint, syncs ? "sync" : ""))
            .redirectOutput(values.toFile())
            .redirectError(log(name).toFile());
    MountProcess mount =
        MountProcess.start(
            version.command(), endpoints, volume, mountpoint, directory.resolve(name + ".log"));
    try {
      mount.awaitMounted();
      replicas.put(name, new Replica(mount, program.start(), values));
      valueFiles.add(values);
    } catch (IOException | RuntimeException e) {
      mount.close();
      throw e;
    }
  }

  private Path log(String name) {
    return directory.resolve(name + "-program.log");
  }

  /** Ends a program, which must have had no error, and unmounts. */
  void stop(String name) throws IOException, InterruptedException {
    finishProgram(name);
    assertThat(requireNonNull(replicas.get(name)).mount().stop()).isZero();
    kill(name);
  }

  private void finishProgram(String name) throws IOException, InterruptedException {
    Process program = requireNonNull(replicas.get(name)).program();
    program.getOutputStream().close();
    assertThat(program.waitFor(Nodes.LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(program.exitValue()).as(Files.readString(log(name))).isZero();
  }

  void kill(String name) throws IOException, InterruptedException {
    Replica replica = requireNonNull(replicas.remove(name));
    replica.mount().close();
    replica.program().destroyForcibly().waitFor();
  }

  /** Waits until a program has failed, as it does when its mount is fenced, and unmounts. */
  void awaitFenced(String name) throws IOException, InterruptedException {
    Process program = requireNonNull(replicas.get(name)).program();
    await().atMost(Nodes.LIMIT).until(() -> !program.isAlive());
    assertThat(Files.readString(log(name))).contains("Input/output error");
    kill(name);
  }

  /** Waits until each of these programs has counted ten more times. */
  void awaitProgress(String... names) throws IOException {
    Map<String, Integer> before = new TreeMap<>();
    for (String name : names) {
      before.put(name, read(requireNonNull(replicas.get(name)).values()).size());
    }
    before.forEach((name, count) -> {
      Replica replica = requireNonNull(replicas.get(name));
      await("progress on mount " + name)
          .atMost(Nodes.LIMIT)
          .until(() -> {
            assertThat(replica.program().isAlive()).as(Files.readString(log(name))).isTrue();
            return read(replica.values()).size() >= count + 10;
          });
    });
  }

  /**
   * Ends all programs. No value was confirmed twice, and every mount shows a rising log with all of
   * them, and a counter at its end.
   *
   * @param gaps how many values may be unconfirmed, because a mount failed while counting them
   */
  void finishAndVerify(int gaps) throws IOException, InterruptedException {
    for (String name : replicas.keySet()) {
      finishProgram(name);
    }
    List<Long> confirmed = new ArrayList<>();
    for (Path values : valueFiles) {
      confirmed.addAll(read(values));
    }
    assertThat(confirmed).doesNotHaveDuplicates();
    for (String name : replicas.keySet()) {
      Path mountpoint = directory.resolve("mount-" + name);
      List<Long> log = read(mountpoint.resolve("log"));
      assertThat(log).isSorted().doesNotHaveDuplicates().containsAll(confirmed);
      assertThat(read(mountpoint.resolve("counter"))).containsExactly(log.getLast());
      assertThat(log.getLast() - confirmed.size()).isBetween(0L, (long) gaps);
    }
    System.out.printf("%d confirmed values%n", confirmed.size());
  }

  private static List<Long> read(Path file) throws IOException {
    return Files.readAllLines(file).stream().map(line -> Long.parseLong(line.strip())).toList();
  }

  @Override
  public void close() throws IOException {
    for (Replica replica : replicas.values()) {
      replica.mount().close();
      replica.program().destroyForcibly();
    }
  }
}

package dev.trivet.chaos.fault;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.VolumeOwner;
import dev.trivet.cli.Cli;
import dev.trivet.client.TrivetClient;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Snapshots and backups of the workloads' volumes under load. Each workload checks its copy.
 *
 * <p>A copy must begin right after the acknowledged writes were recorded. Otherwise the mount's
 * next checkpoint would hide a copy that ignores the journal.
 */
final class VolumeCopies {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private record Source(String volume, VolumeOwner.CopyCheck check) {}

  private VolumeCopies() {}

  static List<FaultKind> kinds() {
    return List.of(
        kind("volume-snapshot", "a snapshot is taken and cloned", VolumeCopies::snapshot),
        kind("volume-backup", "a backup is made and restored", VolumeCopies::backup));
  }

  private static FaultKind kind(String name, String what, FaultKind.Action action) {
    return FaultKind.of(name, what + ", and the databases start from the copy", Set.of(), action)
        .lasting(Duration.ZERO)
        .ofTrivet()
        .onlyWhenNamed();
  }

  private static InjectedFault snapshot(FaultContext scene)
      throws IOException, InterruptedException {
    String name = Clusters.unusedName("snapshot");
    List<String> checked = new ArrayList<>();
    try (TrivetClient client = connect(scene)) {
      // Opens the connection.
      var _ = client.volumes().list();
      List<Source> sources = expectCopies(scene);
      var _ =
          client.volumes().snapshots().create(name, sources.stream().map(Source::volume).toList());
      scene.volumeOwners().forEach(VolumeOwner::slowDown);
      for (Source source : sources) {
        String copy = source.volume() + "-" + name;
        var _ = client.volumes().clone(source.volume() + "@" + name, copy);
        checked.add(source.check().verify(copy));
        var _ = client.volumes().delete(copy, true);
        client.volumes().snapshots().delete(source.volume(), name);
      }
    }
    return report(checked);
  }

  private static InjectedFault backup(FaultContext scene) throws IOException, InterruptedException {
    String name = Clusters.unusedName("backup");
    List<String> checked = new ArrayList<>();
    Path repository = Files.createTempDirectory("trivet-backup");
    try (TrivetClient client = connect(scene)) {
      scene.volumeOwners().forEach(VolumeOwner::slowDown);
      // The second backup starts faster, and is incremental.
      var _ = runBackupCommand(scene, repository, "create", "--no-encryption");
      // A backup closes the journals, and further commits open them again.
      for (VolumeOwner owner : scene.volumeOwners()) {
        owner.awaitProgress();
      }
      List<Source> sources = expectCopies(scene);
      String id = runBackupCommand(scene, repository, "create", "--no-encryption", "-o", "value");
      scene.volumeOwners().forEach(VolumeOwner::slowDown);
      for (Source source : sources) {
        String copy = source.volume() + "-" + name;
        var _ =
            runBackupCommand(
                scene, repository, "restore", id, "--volume", source.volume(), "--as", copy);
        checked.add(source.check().verify(copy));
        var _ = client.volumes().delete(copy, true);
      }
    } finally {
      Directories.deleteTree(repository);
    }
    return report(checked);
  }

  /** Runs {@code trivet backup} in this process, and returns its output. */
  private static String runBackupCommand(FaultContext scene, Path repository, String... arguments)
      throws IOException {
    List<String> command = new ArrayList<>(List.of("backup"));
    command.addAll(List.of(arguments));
    command.add("--repo=" + repository);
    command.add("--endpoints=" + String.join(",", scene.environment().endpoints()));
    command.add("--timeout=" + TIMEOUT.toSeconds());
    String[] words = command.toArray(String[]::new);
    StringWriter output = new StringWriter();
    StringWriter errors = new StringWriter();
    int code =
        Cli.execute(
            Cli.commandLineFor(words)
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(errors)),
            words);
    if (code != 0) {
      throw new IOException(
          "trivet %s exited with %d: %s".formatted(String.join(" ", command), code, errors));
    }
    return output.toString().strip();
  }

  private static List<Source> expectCopies(FaultContext scene) {
    if (scene.volumeOwners().isEmpty()) {
      throw new IllegalStateException("this fault needs the workload postgres or mariadb");
    }
    return scene.volumeOwners().stream()
        .map(owner -> new Source(owner.volume(), owner.expectCopy()))
        .toList();
  }

  private static TrivetClient connect(FaultContext scene) {
    return Clusters.builder(scene.environment().endpoints()).deadline(TIMEOUT).connect();
  }

  private static InjectedFault report(List<String> checked) {
    return InjectedFault.on(
        List.of(), () -> new Evidence(true, String.join(", ", checked)), () -> {});
  }
}

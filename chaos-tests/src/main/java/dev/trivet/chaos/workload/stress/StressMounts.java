package dev.trivet.chaos.workload.stress;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Programs;
import dev.trivet.chaos.workload.ledger.WorkloadMount;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.Sharing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** A new volume with its mounts, and the ways to end them. */
final class StressMounts implements AutoCloseable {
  private static final Duration EXIT_LIMIT = Duration.ofSeconds(30);

  /** A new cluster on a busy machine can miss the default deadline. */
  private static final Duration SETUP_LIMIT = Duration.ofMinutes(1);

  private final VolumeKind kind;
  private final List<Path> directories;
  private final List<WorkloadMount> mounts = new CopyOnWriteArrayList<>();

  StressMounts(VolumeKind kind, Path workDirectory) {
    this.kind = kind;
    this.directories =
        IntStream.range(0, kind.mounts)
            .mapToObj(number -> workDirectory.resolve("mount-" + number))
            .toList();
  }

  void open(String name, List<String> endpoints) throws IOException, InterruptedException {
    String volume = Clusters.unusedName(name);
    try (TrivetClient client = Clusters.builder(endpoints).deadline(SETUP_LIMIT).connect()) {
      CreateVolumeRequest.Builder request = CreateVolumeRequest.newBuilder().setName(volume);
      if (kind == VolumeKind.DELEGATED) {
        request.setSharing(Sharing.SHARING_DELEGATED);
      }
      var _ = client.volumes().create(request.setShared(kind.isShared()).setIfAbsent(true).build());
    }
    for (Path directory : directories) {
      mounts.add(WorkloadMount.of(volume, endpoints, directory, Path.of(directory + ".log")));
    }
  }

  List<Path> directories() {
    return directories;
  }

  WorkloadMount get(int number) {
    return mounts.get(number);
  }

  /** Sends SIGKILL and mounts again. Returns the violations. */
  List<String> kill(int number) throws IOException, InterruptedException {
    ProcessHandle process = mounts.get(number).process();
    process.destroyForcibly();
    boolean hasExited =
        process
            .onExit()
            .thenApply(_ -> true)
            .completeOnTimeout(false, EXIT_LIMIT.toSeconds(), TimeUnit.SECONDS)
            .join();
    if (!hasExited) {
      abort(directories.get(number));
    }
    mounts.get(number).killAndRemount();
    return hasExited
        ? List.of()
        : List.of("a mount had not exited %d s after SIGKILL".formatted(EXIT_LIMIT.toSeconds()));
  }

  /** Sends SIGTERM and mounts again. Returns the violations. */
  List<String> restart(int number) throws IOException, InterruptedException {
    int code = mounts.get(number).remount();
    return code == 0 ? List.of() : List.of("a mount exited with code " + code + " after SIGTERM");
  }

  /** A forced unmount fails all open requests, which frees processes that no signal can end. */
  private static void abort(Path directory) throws IOException {
    var _ = Programs.attempt("umount", "--no-canonicalize", "--force", directory.toString());
  }

  @Override
  public void close() throws IOException {
    for (int number = 0; number < mounts.size(); number++) {
      abort(directories.get(number));
      mounts.get(number).close();
    }
  }
}

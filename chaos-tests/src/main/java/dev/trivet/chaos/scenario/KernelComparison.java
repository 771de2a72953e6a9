package dev.trivet.chaos.scenario;

import dev.trivet.client.TrivetClient;
import dev.trivet.mount.VolumeMount;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.Sharing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The part of {@code chaos-tests/kernels} that runs on the emulated machine: it compares mounts of
 * each kind of volume with a local directory. One JVM serves all of them, because starting it is
 * most of the work there.
 */
final class KernelComparison {
  private static final Duration DEADLINE = Duration.ofMinutes(5);

  private KernelComparison() {}

  /** Takes {@code ENDPOINT PROGRAM SEED STEPS}, and exits with 1 if a volume differs. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    String program =
        "seed, steps = %s, %s\n".formatted(arguments[2], arguments[3])
            + Files.readString(Path.of(arguments[1]));
    boolean agrees = true;
    try (TrivetClient client =
        TrivetClient.builder(List.of(arguments[0])).deadline(DEADLINE).connect()) {
      for (Sharing mode :
          List.of(Sharing.SHARING_UNSPECIFIED, Sharing.SHARING_STRICT, Sharing.SHARING_DELEGATED)) {
        String result = compare(client, mode, program);
        System.out.println(
            (mode == Sharing.SHARING_UNSPECIFIED ? "EXCLUSIVE" : mode) + ": " + result);
        agrees &= result.equals("agrees");
      }
    }
    System.exit(agrees ? 0 : 1);
  }

  private static String compare(TrivetClient client, Sharing mode, String program)
      throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("volume");
    String volume = String.valueOf(directory.getFileName());
    boolean isShared = mode != Sharing.SHARING_UNSPECIFIED;
    var _ =
        client
            .volumes()
            .create(
                CreateVolumeRequest.newBuilder()
                    .setName(volume)
                    .setShared(isShared)
                    .setSharing(mode)
                    .build());
    List<VolumeMount> mounts = new ArrayList<>();
    try {
      while (mounts.size() < (isShared ? 2 : 1)) {
        Path mountpoint = Files.createDirectory(directory.resolve("mount-" + mounts.size()));
        mounts.add(VolumeMount.openInProcess(client, volume, mountpoint, "comparison"));
      }
      String places =
          mounts.stream()
              .map(each -> "'" + each.mountpoint() + "'")
              .collect(Collectors.joining(", ", "mounts = [", "]\n"));
      Path local = Files.createDirectory(directory.resolve("local"));
      Process python =
          new ProcessBuilder("python3", "-c", places + "local = '" + local + "'\n" + program)
              .redirectErrorStream(true)
              .start();
      String output = python.inputReader().readAllAsString().strip();
      return python.waitFor() == 0 ? output : "failed: " + output;
    } finally {
      mounts.forEach(VolumeMount::close);
    }
  }
}

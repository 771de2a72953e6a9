package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.accesskeys.AccessKey;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints the rates at which {@code bucket import} and rclone copy small objects from MinIO, eight
 * at a time. {@code -Dtrivet.objects=N} sets their number. The programs take turns, and the first
 * turn of each warms up this JVM, which runs both the node and the import.
 */
@Tag("long")
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class ImportRateIT {
  private static final int OBJECTS = Integer.getInteger("trivet.objects", 300);
  private static final int VERSIONS = OBJECTS + Math.ceilDiv(OBJECTS, 3);
  private static final int TURNS = Integer.getInteger("trivet.turns", 2);

  private final Path directory;

  ImportRateIT(@TempDir Path directory) {
    this.directory = directory;
  }

  @Test
  void bothProgramsCopyEverything() throws Exception {
    ForeignProgram.RCLONE.require();
    try (SourceServer minio = new SourceServer(directory.resolve("minio"));
        InProcessNode node = new InProcessNode(directory.resolve("trivet"))) {
      minio.start(SourceServer.Kind.MINIO);
      node.importKey();
      fill(new SampleBucket(minio.s3, "many"));

      for (int turn = 1; turn <= TURNS; turn++) {
        String imported = "imported" + turn;
        String copied = "copied" + turn;
        node.client.blobs().createBucket(copied);
        double ours =
            rate(
                "import",
                VERSIONS,
                minio,
                () -> node.run(0, minio.importCommand("many --as " + imported)));
        double theirs = rate("rclone", OBJECTS, minio, () -> rclone(minio, node, copied));
        System.out.printf("turn %d: the import has %.2f of rclone's rate%n", turn, ours / theirs);

        assertThat(node.client.blobs().buckets())
            .filteredOn(
                bucket -> bucket.getName().equals(imported) || bucket.getName().equals(copied))
            .extracting(bucket -> bucket.getObjectCount() + bucket.getOldVersionCount())
            .containsExactlyInAnyOrder((long) VERSIONS, (long) OBJECTS);
      }
    }
  }

  /** Objects of about 1 KiB in 97 folders. A third of them have an old version. */
  private static void fill(SampleBucket many) {
    many.s3().createBucket(create -> create.bucket(many.name()));
    many.setVersioning("Enabled");
    try (Workers workers = new Workers(8)) {
      for (int number = 0; number < OBJECTS; number++) {
        String key = "d" + number % 97 + "/ü +" + number;
        boolean hasHistory = number % 3 == 0;
        workers.submit(() -> {
          if (hasHistory) {
            many.put(key, "old");
          }
          many.put(key, key.repeat(100));
        });
      }
    }
  }

  private static double rate(String program, int versions, SourceServer minio, Callable<?> copy)
      throws Exception {
    Duration ofMinio = minio.cpuTime();
    Duration ofJvm = cpuTime();
    long start = System.nanoTime();
    var _ = copy.call();
    double seconds = (System.nanoTime() - start) / 1e9;
    System.out.printf(
        "%s: %d versions in %.1f s, %.0f per second; CPU per version: this JVM %.2f ms, MinIO %.2f ms%n",
        program,
        versions,
        seconds,
        versions / seconds,
        cpuTime().minus(ofJvm).toMillis() / (double) versions,
        minio.cpuTime().minus(ofMinio).toMillis() / (double) versions);
    return versions / seconds;
  }

  private static Duration cpuTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }

  private String rclone(SourceServer minio, InProcessNode node, String bucket)
      throws IOException, InterruptedException {
    String remote =
        ":s3,provider=Minio,region=us-east-1,endpoint='%s',access_key_id='%s',secret_access_key='%s':%s";
    return ChildProcess.run(
        ChildProcess.s3Client(
            directory,
            minio.url,
            AccessKey.getDefaultInstance(),
            ForeignProgram.RCLONE.require().toString(),
            "copy",
            "--transfers=8",
            "--metadata",
            remote.formatted(minio.url, SourceServer.KEY_ID, SourceServer.SECRET, "many"),
            remote.formatted(node.url, InProcessNode.KEY_ID, InProcessNode.SECRET, bucket)),
        directory.resolve("rclone.log"),
        60);
  }
}

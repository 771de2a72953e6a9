package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.FreePorts;
import dev.trivet.local.LocalCluster;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.accesskeys.AccessKey;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.AutoCloseableSoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Moves in from MinIO. {@code -Dtrivet.objects=N} sets the number of small objects, and {@code
 * -Dtrivet.minio=PATH} names the program.
 */
@Tag("long")
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class MinioImportIT {
  private static final int OBJECTS = Integer.getInteger("trivet.objects", 300);

  private final Path directory;
  private final String address = FreePorts.address();
  private final String url = "http://" + address;
  private final List<Process> processes = new ArrayList<>();

  MinioImportIT(@TempDir Path directory) {
    this.directory = directory;
  }

  @AfterEach
  void stop() throws InterruptedException {
    for (Process process : processes) {
      process.destroyForcibly().waitFor();
    }
  }

  @Test
  void everythingArrivesOnceDespiteAKillAndTheOldKeyWorks() throws Exception {
    ForeignProgram.RCLONE.require();
    startMinio();
    try (S3Client minio = InProcessNode.s3At(url);
        InProcessNode node = new InProcessNode(directory.resolve("trivet"))) {
      await().ignoreExceptions().until(() -> minio.listBuckets().buckets().isEmpty());
      SampleBucket sample = fill(minio);
      Map<String, List<String>> before = sample.versions();
      node.importKey();
      String command = node.importCommand(url, "");

      killOnTheWay(node, command);
      long start = System.nanoTime();
      String resumed = node.run(0, command);
      System.out.printf(
          "%sThe resumed import took %d ms%n", resumed, (System.nanoTime() - start) / 1_000_000);

      try (AutoCloseableSoftAssertions softly = new AutoCloseableSoftAssertions()) {
        softly
            .assertThat(resumed)
            .containsPattern("many: [1-9].* [1-9][0-9]* unchanged")
            .doesNotContain("not carried over");
        softly
            .assertThat(
                node.run(0, command + " --delete").lines().filter(line -> !line.endsWith("so far")))
            .hasSize(4)
            .allMatch(line -> line.matches(".*: 0 copied.* 0 updated, 0 deleted, 0 failed"));
        SampleBucket copy = new SampleBucket(node.s3, "sample");
        softly.assertThat(copy.versions()).isEqualTo(before).isEqualTo(sample.versions());
        softly.assertThat(copy.settings()).isEqualTo(sample.settings());
        softly
            .assertThat(new SampleBucket(node.s3, "locked").versions())
            .isEqualTo(new SampleBucket(minio, "locked").versions());
        softly
            .assertThat(node.run(0, "bucket inspect many"))
            .containsPattern("old versions +" + Math.ceilDiv(OBJECTS, 3) + " ");
        softly.assertThat(rcloneCheck(node, "many")).contains(" " + OBJECTS + " matching files");
        softly
            .assertThat(rcloneCheck(node, "plain"))
            .contains(" 0 differences")
            .doesNotContain("could not be checked");
      }

      node.client.blobs().createBucket("by-rclone");
      start = System.nanoTime();
      rclone(
          "copy",
          "--transfers=8",
          "--metadata",
          remote(url) + "many",
          remote(node.url) + "by-rclone");
      System.out.printf(
          "rclone copied %d current versions in %d ms%n",
          OBJECTS, (System.nanoTime() - start) / 1_000_000);
    }
  }

  private SampleBucket fill(S3Client minio) throws IOException {
    SampleBucket many = new SampleBucket(minio, "many");
    minio.createBucket(create -> create.bucket("many"));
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
    minio.createBucket(create -> create.bucket("plain"));
    SampleBucket.ODD_KEYS.forEach(key -> new SampleBucket(minio, "plain").put(key, key));
    // An import splits an object of this size, and must still keep its ETag.
    Path large = directory.resolve("large");
    try (RandomAccessFile file = new RandomAccessFile(large.toFile(), "rw")) {
      file.seek(256 << 20);
      file.write(1);
    }
    minio.putObject(put -> put.bucket("plain").key("large"), RequestBody.fromFile(large));
    new SampleBucket(minio, "locked").fillLocked();
    SampleBucket sample = new SampleBucket(minio, "sample");
    sample.fill();
    return sample;
  }

  private void killOnTheWay(InProcessNode node, String command)
      throws IOException, InterruptedException {
    List<String> words =
        new ArrayList<>(LocalCluster.java(List.of("-Xmx64m", "-XX:TieredStopAtLevel=1")));
    words.add(LocalCluster.MAIN);
    words.addAll(List.of(node.words(command + " --parallel 2")));
    Process importer = start(new ProcessBuilder(words), "import.log");
    await()
        .atMost(Duration.ofMinutes(30))
        .until(() ->
            !importer.isAlive()
                || node.client.blobs().buckets().stream()
                    .anyMatch(bucket ->
                        bucket.getName().equals("many") && bucket.getObjectCount() > OBJECTS / 10));
    assertThat(importer.isAlive()).as(Files.readString(directory.resolve("import.log"))).isTrue();
    importer.destroyForcibly().waitFor();
  }

  private String rcloneCheck(InProcessNode node, String bucket)
      throws IOException, InterruptedException {
    return rclone("check", remote(url) + bucket, remote(node.url) + bucket);
  }

  private String rclone(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(arguments));
    command.addFirst(ForeignProgram.RCLONE.require().toString());
    AccessKey key =
        AccessKey.newBuilder()
            .setAccessKeyId(InProcessNode.KEY_ID)
            .setSecretAccessKey(InProcessNode.SECRET)
            .build();
    return ChildProcess.run(
        ChildProcess.s3Client(directory, url, key, command.toArray(String[]::new)),
        directory.resolve("rclone.log"),
        60);
  }

  private static String remote(String endpoint) {
    return ":s3,provider=Minio,region=us-east-1,endpoint='%s',access_key_id='%s',secret_access_key='%s':"
        .formatted(endpoint, InProcessNode.KEY_ID, InProcessNode.SECRET);
  }

  /** By default, MinIO looks for updates on the internet and opens its console on all addresses. */
  private void startMinio() throws IOException {
    String given = System.getProperty("trivet.minio");
    ProcessBuilder minio =
        new ProcessBuilder(
            given == null ? ForeignProgram.MINIO.require().toString() : given,
            "server",
            "--quiet",
            "--address",
            address,
            directory.resolve("minio").toString());
    minio.environment().clear();
    minio
        .environment()
        .putAll(
            Map.of(
                "HOME",
                directory.toString(),
                "MINIO_ROOT_USER",
                InProcessNode.KEY_ID,
                "MINIO_ROOT_PASSWORD",
                InProcessNode.SECRET,
                "MINIO_UPDATE",
                "off",
                "MINIO_CALLHOME_ENABLE",
                "off",
                "MINIO_BROWSER",
                "off"));
    start(minio, "minio.log");
  }

  private Process start(ProcessBuilder program, String log) throws IOException {
    processes.add(
        program.redirectErrorStream(true).redirectOutput(directory.resolve(log).toFile()).start());
    return processes.getLast();
  }
}

package dev.trivet.upgrade;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.trivet.upgrade.VolumeSession.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.Sharing;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What version 0.4.0 can store beyond {@link LevelTwoData}: packed blobs, and a delegated volume on
 * which each of two mounts has a journal. The fixtures hold these values, so they must not change.
 */
final class LevelSevenData {
  static final String VOLUME = "delegated";

  /** Each mount writes one file, in a directory of this name. */
  static final List<String> MOUNTS = List.of("first", "second");

  private static final String BUCKET = "packed";
  private static final String FILE = "file";
  private static final int BLOBS = 40;
  private static final int BLOB_BYTES = 30_000;
  private static final int PAGE_BYTES = 4_096;
  private static final long SESSION = 7005;
  private static final ByteString KEY = copyFromUtf8("between-backups");

  /** The moments at which the data was saved. The files grow from each one to the next. */
  enum Stage {
    /** The standby holds this one. */
    FIRST_BACKUP(10 * PAGE_BYTES),
    LAST_BACKUP(20 * PAGE_BYTES),
    /** The ends of the files are only in the journals, and in the extents that those name. */
    CRASH(200 * PAGE_BYTES);

    final int fileBytes;

    Stage(int fileBytes) {
      this.fileBytes = fileBytes;
    }
  }

  private LevelSevenData() {}

  /** Creates the empty volume and the blobs, and waits until the cleaner has packed those. */
  static void write(List<String> endpoints) throws IOException {
    try (TrivetClient root = SampleData.root(endpoints)) {
      var _ =
          root.volumes()
              .create(
                  CreateVolumeRequest.newBuilder()
                      .setName(VOLUME)
                      .setShared(true)
                      .setSharing(Sharing.SHARING_DELEGATED)
                      .build());
      root.blobs().createBucket(BUCKET);
      for (Map.Entry<String, Integer> blob : blobs(Stage.FIRST_BACKUP).entrySet()) {
        SampleData.putBlob(root, BUCKET, blob.getKey(), blob.getValue());
      }
    }
    await("packing")
        .atMost(Nodes.LIMIT)
        .until(() -> gauge(endpoints, "trivet_buckets_unpacked_bytes") == 0);
  }

  /** The changes between the backups. They leave a dead blob in a pack, and one unpacked. */
  static void change(List<String> endpoints) throws IOException {
    try (TrivetClient root = SampleData.root(endpoints)) {
      root.blobs().delete(BUCKET, "blob-0");
      SampleData.putBlob(root, BUCKET, "later", BLOB_BYTES);
      var _ = root.keys().put(KEY, KEY);
    }
  }

  /** Opens a mount's file; its directory must exist. */
  static FileChannel open(Path mountPoint, String mount) throws IOException {
    return FileChannel.open(mountPoint.resolve(mount).resolve(FILE), CREATE, WRITE);
  }

  /** Writes this range of a mount's file, and fsyncs it. */
  static void writeRange(FileChannel file, String mount, int from, int to) throws IOException {
    ByteString range = SampleData.content(mount, to).substring(from);
    assertThat(file.write(range.asReadOnlyByteBuffer(), from)).isEqualTo(range.size());
    file.force(false);
  }

  /** Expects exactly the blobs, files and key of this stage. */
  static void verify(List<String> endpoints, Stage stage) throws IOException {
    try (TrivetClient root = SampleData.root(endpoints)) {
      List<String> listed = new ArrayList<>();
      root.blobs().forEach(BUCKET, "", blob -> listed.add(blob.getKey()));
      assertThat(listed).containsExactlyElementsOf(blobs(stage).keySet());
      for (Map.Entry<String, Integer> blob : blobs(stage).entrySet()) {
        var _ = SampleData.verifyBlob(root, BUCKET, blob.getKey(), blob.getValue());
      }
      assertThat(root.keys().get(KEY).isPresent()).isEqualTo(stage != Stage.FIRST_BACKUP);
      verifyVolume(root, stage);
    }
  }

  /** Shows that the blobs are in a pack: only there does a deleted one still take space. */
  static void verifyPack(List<String> endpoints) throws IOException {
    // Each is one blob. The counts may include its overhead.
    for (String name : List.of("trivet_buckets_dead_bytes", "trivet_buckets_unpacked_bytes")) {
      assertThat(gauge(endpoints, name)).as(name).isBetween(1.0 * BLOB_BYTES, 1.1 * BLOB_BYTES);
    }
  }

  private static void verifyVolume(TrivetClient root, Stage stage) {
    assertThat(root.volumes().get(VOLUME).getSharing()).isEqualTo(Sharing.SHARING_DELEGATED);
    try (VolumeSession files =
        await("the killed mounts' leases run out")
            .ignoreException(StatusRuntimeException.class)
            .until(() -> new VolumeSession(root, VOLUME, SESSION), _ -> true)) {
      assertThat(files.list(ROOT)).containsOnlyKeys(MOUNTS);
      for (String mount : MOUNTS) {
        long directory = files.lookup(ROOT, mount).getInode();
        assertThat(files.list(directory)).containsOnlyKeys(FILE);
        ByteString content = files.read(directory, FILE);
        assertThat(content.size()).as(mount).isEqualTo(stage.fileBytes);
        assertThat(content).isEqualTo(SampleData.content(mount, stage.fileBytes));
      }
    }
  }

  /** The sizes of the blobs, by key. */
  private static Map<String, Integer> blobs(Stage stage) {
    Map<String, Integer> sizes = new TreeMap<>();
    for (int i = 0; i < BLOBS; i++) {
      sizes.put("blob-" + i, BLOB_BYTES + i);
    }
    sizes.put("too-small-to-pack", 100);
    if (stage != Stage.FIRST_BACKUP) {
      sizes.remove("blob-0");
      sizes.put("later", BLOB_BYTES);
    }
    return sizes;
  }

  private static double gauge(List<String> endpoints, String name) throws IOException {
    URI metrics = URI.create("http://" + endpoints.getFirst() + "/metrics");
    try (InputStream page = metrics.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      return new String(page.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith(name + " "))
          .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
          .findFirst()
          .orElseThrow();
    }
  }
}

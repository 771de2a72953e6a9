package dev.trivet.upgrade;

import static dev.trivet.upgrade.VolumeSession.ROOT;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.volumes.SnapshotSchedules;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.ClusterSettings;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;

/**
 * What version 0.3.0 can store beyond {@link LevelTwoData}: a journal, monthly snapshots, zone
 * labels and the settings of healing. The fixtures hold these values, so they must not change.
 */
final class LevelSixData {
  static final String VOLUME = "journaled";

  /** The file that was written before the backup. */
  static final String SAVED_FILE = "saved";

  /** The file whose last pages are only in the journal. */
  static final String OPEN_FILE = "open";

  private static final int PAGE_BYTES = 4_096;
  private static final int PAGES = 200;
  private static final long SESSION = 7004;
  private static final long HEAL_AFTER_MILLIS = 7_200_000;

  private LevelSixData() {}

  static void write(List<String> endpoints) {
    try (TrivetClient root = SampleData.root(endpoints)) {
      var _ =
          root.volumes()
              .create(
                  CreateVolumeRequest.newBuilder()
                      .setName(VOLUME)
                      .setSnapshotSchedule(SnapshotSchedules.parse("monthly=3"))
                      .build());
      var _ =
          root.settings()
              .change(ClusterSettings.newBuilder().setHealAfterMillis(HEAL_AFTER_MILLIS).build());
      var _ = root.cluster().setZone(Fixture.NODE, "rack-a");
    }
  }

  /** Writes a file on a mount, and fsyncs each page. The caller closes it. */
  static FileChannel writePages(Path mountPoint, String name) throws IOException {
    ByteString content = SampleData.content(name, PAGES * PAGE_BYTES);
    FileChannel file = FileChannel.open(mountPoint.resolve(name), CREATE_NEW, WRITE);
    for (int offset = 0; offset < content.size(); offset += PAGE_BYTES) {
      assertThat(file.write(content.substring(offset, offset + PAGE_BYTES).asReadOnlyByteBuffer()))
          .isEqualTo(PAGE_BYTES);
      file.force(false);
    }
    return file;
  }

  /** Expects exactly these files, with every page. */
  static void verifyVolume(List<String> endpoints, String... names) {
    try (TrivetClient root = SampleData.root(endpoints);
        VolumeSession files =
            await("the killed mount's lease runs out")
                .ignoreException(StatusRuntimeException.class)
                .until(() -> new VolumeSession(root, VOLUME, SESSION), _ -> true)) {
      assertThat(root.volumes().get(VOLUME).getSnapshotSchedule().getMonthly()).isEqualTo(3);
      assertThat(files.list(ROOT)).containsOnlyKeys(names);
      for (String name : names) {
        assertThat(files.read(ROOT, name).toByteArray())
            .hasSize(PAGES * PAGE_BYTES)
            .isEqualTo(SampleData.content(name, PAGES * PAGE_BYTES).toByteArray());
      }
    }
  }

  /** Checks what belongs to the cluster's servers, and so is in no backup. */
  static void verifySettings(List<String> endpoints) {
    try (TrivetClient root = SampleData.root(endpoints)) {
      assertThat(root.settings().get().getHealAfterMillis()).isEqualTo(HEAL_AFTER_MILLIS);
      assertThat(root.cluster().status().getMembers(0).getZone()).isEqualTo("rack-a");
    }
  }
}

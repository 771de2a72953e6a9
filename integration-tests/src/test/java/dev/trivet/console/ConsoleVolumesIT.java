package dev.trivet.console;

import static dev.trivet.console.ConsoleUser.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.SnapshotSchedule;
import dev.trivet.proto.volumes.VolumeSnapshot;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Managing volumes in a browser, with TLS and authentication. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ConsoleVolumesIT {
  private final SecureConsole console;
  private final TrivetClient root;
  private ConsoleUser user;

  ConsoleVolumesIT(@TempDir Path directory) throws Exception {
    console = new SecureConsole(directory);
    root = console.root();
  }

  @AfterAll
  void stop() {
    console.close();
  }

  @BeforeEach
  void logIn() {
    user = console.as("root");
  }

  @AfterEach
  void noScriptFailedOrBrokeThePolicy() {
    assertThat(user.browserErrors()).isEmpty();
  }

  @Test
  void sharingDurabilityAndTheScheduleAreSetAtCreationAndChangedLater() throws Exception {
    user.open("volumes?filter=uploads");
    user.click("Create volume");
    user.fill("Name", "uploads");
    user.fill("Quota", "10");
    user.check("Shared");
    user.fill("Durability", "On close");
    user.fill("Daily", " 7 ");
    user.fill("Monthly", "12");
    user.click("Create");
    user.sees("a quota of only 10 bytes", "Create anyway");
    user.checksLayout("volume-create");
    assertThat(volumeNames()).doesNotContain("uploads");
    user.fill("Quota", "10g");
    user.fill("UID", " 1000 ");
    user.fill("Mode", "rwx");
    user.click("Create");
    user.sees("Mode: enter an octal number");
    user.fill("Mode", "2770");
    user.submit("Create");

    GetAttributesRequest top =
        GetAttributesRequest.newBuilder().setVolume("uploads").setInode(1).build();
    assertThat(VolumesGrpc.newBlockingStub(root.channel()).getAttributes(top).getAttributes())
        .extracting(Attributes::getUid, Attributes::getGid, Attributes::getMode)
        .containsExactly(1000, 0, 042770);
    VolumeRecord created = root.volumes().get("uploads");
    assertThat(created.getQuotaBytes()).isEqualTo(10L << 30);
    assertThat(created.getShared()).isTrue();
    assertThat(created.getSharing()).isEqualTo(Sharing.SHARING_DELEGATED);
    assertThat(created.getDurability()).isEqualTo(Durability.DURABILITY_CLOSE);
    assertThat(created.getSnapshotSchedule())
        .isEqualTo(SnapshotSchedule.newBuilder().setDaily(7).setMonthly(12).build());
    eventually().untilAsserted(() -> assertThat(user.texts("td .badge")).containsExactly("Shared"));

    user.click("uploads");
    user.sees("The schedule keeps 7 daily, 12 monthly");
    user.click("Settings");
    user.check("Shared");
    user.fill("Sharing mode", "Strict");
    user.fill("Durability", "On fsync");
    user.submit("Save");
    user.click("Schedule");
    user.fill("Hourly", "7d");
    user.click("Save");
    user.sees("Hourly: enter a whole number");
    user.fill("Hourly", "");
    user.fill("Monthly", "3");
    user.click("Save");
    user.sees("The oldest scheduled ones will be deleted.");
    user.submit("Save anyway");
    user.click("Resize");
    user.fill("Quota", "4096");
    user.click("Resize");
    user.submit("Resize anyway");

    VolumeRecord changed = root.volumes().get("uploads");
    assertThat(changed.getQuotaBytes()).isEqualTo(4096);
    assertThat(changed.getShared()).isFalse();
    assertThat(changed.getSharing()).isEqualTo(Sharing.SHARING_UNSPECIFIED);
    assertThat(changed.getDurability()).isEqualTo(Durability.DURABILITY_FSYNC);
    assertThat(changed.getSnapshotSchedule())
        .isEqualTo(SnapshotSchedule.newBuilder().setDaily(7).setMonthly(3).build());
  }

  @Test
  void anActionOnSeveralVolumesNamesThoseThatFailedAndSparesHiddenOnes() throws Exception {
    List.of("shop-9", "shop-10", "shop-db", "other")
        .forEach(v -> root.volumes().create(v, 0, false));
    root.volumes()
        .update(
            UpdateVolume.newBuilder()
                .setName("shop-9")
                .setShared(true)
                .setQuotaBytes(9000)
                .build());
    try (MountedFiles small = new MountedFiles(root, "shop-9")) {
      small.write(small.file(MountedFiles.ROOT, "f"), "x".repeat(900));
    }
    try (MountedFiles mounted = new MountedFiles(root, "shop-db")) {
      mounted.write(mounted.file(MountedFiles.ROOT, "f"), "x".repeat(2000));
      mounted.usedBy("shop_postgres", "shop_postgres.1.x7k2");
      user.open("volumes?filter=postgres");
      user.seesRows("shop-db");
      user.sees("shop_postgres on web-1");
      user.open("volumes");
      user.check("Select other");
      user.fill("Filter", "shop-");
      user.click("Sort by Used");
      user.seesRows("shop-db", "shop-9", "shop-10");
      user.click("Sort by Name");
      user.seesRows("shop-9", "shop-10", "shop-db");
      user.click("Sort by Name");
      user.seesRows("shop-db", "shop-10", "shop-9");

      user.check("Select all");
      user.checksLayout("volumes");
      user.click("Take snapshot");
      user.fill("Name", "together");
      user.submit("Take snapshot");
      user.click("Delete selected");
      user.fill("Type ", "3 volumes");
      user.click("Delete");
      user.sees("Deleted 2 volumes, 1 failed", "Stop the container or unmount the volume first.");
      user.checksLayout("volumes-result");
      assertThat(user.texts(".failures .name")).containsExactly("shop-db");
      assertThat(user.texts("dialog").getFirst()).doesNotContain("session");
      user.submit("Done");
    }
    assertThat(volumeNames()).contains("other", "shop-db").doesNotContain("shop-9", "shop-10");

    user.check("Select deleted volume shop-9");
    user.check("Select deleted volume shop-10");
    user.checksLayout("trash");
    user.click("Undelete selected");
    user.submit("Undelete");
    assertThat(snapshotNames("shop-9")).containsExactly("together");
    assertThat(snapshotNames("shop-10")).containsExactly("together");
  }

  @Test
  void snapshotsShowWhatDeletingThemFreesAndAreDeletedTogether() throws Exception {
    root.volumes().create("db", 0, false);
    try (MountedFiles files = new MountedFiles(root, "db")) {
      long inode = files.file(MountedFiles.ROOT, "table");
      files.write(inode, "a".repeat(3072));
      root.volumes().snapshots().create("monday", List.of("db"));
      files.write(inode, "b".repeat(3072));
      root.volumes().snapshots().create("tuesday", List.of("db"));
      root.volumes().snapshots().create("wednesday", List.of("db"));

      files.usedBy("<b>api", "api.1.x7k2", "api.2.m4q9");

      user.open("volume?name=db");
      user.sees("<b>api", "api.1.x7k2", "api.2.m4q9", MountedFiles.HOLDER);
      user.sees("Deleting all snapshots frees 3 KiB.", "Roll back");
      user.click("Sort by Deleting frees");
      eventually()
          .untilAsserted(() ->
              assertThat(user.texts("[aria-label=Snapshots] td:nth-child(3)"))
                  .containsExactly("3 KiB", "0 B", "0 B"));
      user.checksLayout("volume");
    }

    user.check("Select monday");
    user.check("Select wednesday");
    user.click("Delete selected");
    user.confirm("2 snapshots", "Delete");
    assertThat(snapshotNames("db")).containsExactly("tuesday");
  }

  private List<String> volumeNames() {
    return root.volumes().list().stream().map(VolumeRecord::getName).toList();
  }

  private List<String> snapshotNames(String volume) {
    return root.volumes().snapshots().list(volume).stream().map(VolumeSnapshot::getName).toList();
  }
}

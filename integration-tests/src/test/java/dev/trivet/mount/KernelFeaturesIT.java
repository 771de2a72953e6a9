package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.archive.VolumeArchives;
import dev.trivet.local.Python;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.files.RootDirectory;
import dev.trivet.proto.log.Durability;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Id-mapped mounts, overlayfs, birth times and the root's owner, through the kernel. */
@Tag("system")
final class KernelFeaturesIT extends KernelMounts {
  private static final String PRELUDE = Python.file("python/kernel_features/helpers.py");

  @Test
  void anIdMappedMountStoresTheIdsOfItsUserNamespace() throws Exception {
    String script = Python.file("python/kernel_features/id_mapping.py");

    assertThat(run(mount(newVolume()), PRELUDE + script))
        .isEqualTo(hasLinux(6, 12) ? "{(7, 8)}\n{(100007, 100008)}" : "unsupported");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aVolumeIsTheUpperLayerOfAnOverlay(boolean isShared) throws Exception {
    String volume = isShared ? node.newSharedVolume(0) : newVolume();
    String overlay = PRELUDE + Python.file("python/kernel_features/overlay.py");
    Mounted first = mount(volume);
    Mounted second = isShared ? mount(volume) : first;

    run(first, overlay + Python.file("python/kernel_features/change_overlay.py"));
    first.mount().close();

    assertThat(run(isShared ? second : mount(volume), overlay + "merged('echo $(find * ; cat b)')"))
        .isEqualTo("b d one two");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRenameWithAWhiteoutHappensEntirelyOrNotAtAll(boolean isShared) throws Exception {
    // The quota has room for the root and three more inodes.
    String volume =
        isShared ? node.newSharedVolume(2048) : node.newVolume(2048, Durability.DURABILITY_FSYNC);
    Mounted first = mount(volume);
    Mounted second = isShared ? mount(volume) : first;
    String renames = Python.file("python/kernel_features/whiteouts.py");

    assertThat(run(first, PRELUDE + renames)).isEqualTo("EEXIST EINVAL ok ENOSPC");
    assertThat(run(second, PRELUDE + "print(sh('stat -c %n:%.1A%t%T *').split())"))
        .isEqualTo("['a:c00', 'b:-00', 'c:-00']");
  }

  @Test
  void birthTimesAndWhiteoutsSurviveChangesRemountsSnapshotsClonesAndArchives() throws Exception {
    String volume = newVolume();
    String describe = PRELUDE + "print(sh('stat -c %n,%f,%t,%T,%.9W . *'))";
    Mounted first = mount(volume);
    String hasBirthTime =
        run(first, PRELUDE + Python.file("python/kernel_features/birth_times.py"));
    String expected = run(first, describe);
    first.mount().close();

    var _ = node.client().volumes().snapshots().create("one", List.of(volume));
    var _ = node.client().volumes().clone(volume, "cloned");
    Path archive = folder.resolve("archive.tar");
    try (OutputStream out = Files.newOutputStream(archive)) {
      var _ = VolumeArchives.write(node.client(), volume, _ -> false, out, Assertions::fail);
    }
    try (InputStream in = Files.newInputStream(archive)) {
      var _ =
          VolumeArchives.read(
              node.client(),
              "imported",
              in,
              VolumeArchives.Import.ALL,
              (path, reason) -> Assertions.fail(path + ": " + reason));
    }

    assertThat(hasBirthTime).isEqualTo(hasLinux(6, 6) ? "True" : "False");
    for (String copy : List.of(volume, volume + "@one", "cloned", "imported")) {
      assertThat(run(mount(copy), describe)).as(copy).isEqualTo(expected).contains("a,2000,0,0,");
    }
    Process tar = new ProcessBuilder("tar", "-tf", archive.toString()).start();
    assertThat(tar.getErrorStream()).as("warnings of GNU tar").isEmpty();
  }

  @Test
  void theKernelCachesAttributesWithABirthTime() throws Exception {
    AtomicInteger requests = new AtomicInteger();
    RequestObserver counter =
        new RequestObserver() {
          @Override
          public void begin(Request request) {
            if (request.opcode() == Opcode.STATX || request.opcode() == Opcode.GETATTR) {
              requests.incrementAndGet();
            }
          }
        };
    String script = Python.file("python/kernel_features/cached_birth_time.py");

    int seconds = Integer.parseInt(run(mount(newVolume(), counter), PRELUDE + script));

    // The attributes of the file and of the root expire once a second.
    assertThat(requests).hasValueBetween(1, 20 + 2 * seconds);
  }

  @Test
  void theOwnerOfANewRootDirectoryCanWriteWithoutBeingRoot() throws Exception {
    RootDirectory.Builder root = RootDirectory.newBuilder().setUid(1000).setGid(50).setMode(02770);
    var _ =
        node.client()
            .volumes()
            .create(CreateVolumeRequest.newBuilder().setName("owned").setRoot(root).build());

    assertThat(
            run(
                mount("owned"),
                PRELUDE + "os.setuid(1000); print(sh('mkdir -m 700 d; stat -c %u:%g:%a . d'))"))
        .isEqualTo("1000:50:2770\n1000:50:2700");
  }

  private static String newVolume() {
    return node.newVolume(0, Durability.DURABILITY_FSYNC);
  }
}

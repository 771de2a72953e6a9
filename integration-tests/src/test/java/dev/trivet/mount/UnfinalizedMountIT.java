package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.archive.VolumeImport;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.nio.file.Files;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Mounts of a cluster that is still at the feature level of version 0.3.0. */
@Tag("system")
final class UnfinalizedMountIT extends KernelMounts {
  @BeforeAll
  static void replaceNode() throws IOException {
    node.close();
    node = new InProcessNode(FeatureLevel.LAYOUT);
  }

  @Test
  void sharedMemoryStaysOnOneMount() throws Exception {
    String volume = node.newSharedVolume(0);
    Mounted first = mount(volume);
    Mounted second = mount(volume);
    startReady(
        first,
        """
        f = open('data', 'w+'); fcntl.flock(f, fcntl.LOCK_EX); f.truncate(1)
        m = mmap.mmap(f.fileno(), 1); m[0] = 1; fcntl.flock(f, fcntl.LOCK_SH)
        print('ready'); input()
        """);

    assertThat(run(second, "os.system('flock --shared --nonblock data true; echo $?')"))
        .isEqualTo("1");
    assertThat(first.mount().isFenced()).isFalse();
  }

  @Test
  void importsAndWhiteoutsWorkWithoutBirthTimes() throws Exception {
    Files.createFile(folder.resolve("a"));
    String birthTime = "--pax-option=comment:=trivet.birth_time_nanos=5000000000";
    Process tar =
        new ProcessBuilder("tar", "-C", folder.toString(), "--posix", birthTime, "-cf-", "a")
            .start();
    var _ = VolumeImport.read(node.client(), "imported", tar.getInputStream(), Assertions::fail);
    String script =
        """
        import ctypes
        assert ctypes.CDLL(None).renameat2(-100, b'a', -100, b'b', 4) == 0
        os.system('sync . && stat -c %n:%.1A:%W a b')
        """;

    assertThat(run(mount("imported"), script)).isEqualTo("a:c:0\nb:-:0");
  }

  @Test
  void optionsForTheRootDirectoryAreRejected() {
    CreateVolumeRequest.Builder request = CreateVolumeRequest.newBuilder().setName("owned");
    request.getRootBuilder().setUid(1000);

    InProcessMounts.assertFails(
        ErrorCode.UPGRADE_NOT_FINALIZED, () -> node.client().volumes().create(request.build()));
  }
}

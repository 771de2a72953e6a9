package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.archive.VolumeExport;
import dev.trivet.archive.VolumeImport;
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
  private static final String PRELUDE =
      """
      import ctypes, errno, struct, subprocess
      libc = ctypes.CDLL(None, use_errno=True)
      def sh(command):
          return subprocess.check_output(command, shell=True, text=True, stderr=subprocess.STDOUT).strip()
      def whiteout(old, new, flags=0):
          failed = libc.renameat2(-100, old, -100, new, 4 | flags)
          return errno.errorcode[ctypes.get_errno()] if failed else 'ok'
      """;

  @Test
  void anIdMappedMountStoresTheIdsOfItsUserNamespace() throws Exception {
    String script =
        """
        pod = subprocess.Popen(['unshare', '-U', 'sh', '-c', 'echo; read x'], stdin=-1, stdout=-1, cwd='/')
        pod.stdout.readline()
        for name in 'uid_map', 'gid_map':
            with open(f'/proc/{pod.pid}/{name}', 'w') as file: file.write('0 100000 65536')
        OPEN_TREE, MOUNT_SETATTR, IDMAP, EMPTY_PATH = 428, 442, 0x100000, 0x1000
        tree = libc.syscall(OPEN_TREE, -100, b'.', 1)
        change = struct.pack('4Q', IDMAP, 0, 0, os.open(f'/proc/{pod.pid}/ns/user', os.O_RDONLY))
        if libc.syscall(MOUNT_SETATTR, tree, b'', EMPTY_PATH, change, ctypes.c_size_t(32)):
            print('unsupported'); sys.exit()
        os.chmod('.', 0o777); os.setegid(100008); os.seteuid(100007)
        os.mkdir('d', dir_fd=tree); os.symlink('d', 'l', dir_fd=tree)
        os.close(os.open('f', os.O_CREAT, dir_fd=tree))
        for place in None, tree:
            print({os.lstat(name, dir_fd=place)[4:6] for name in 'dlf'})
        """;

    assertThat(run(mount(newVolume()), PRELUDE + script))
        .isEqualTo(hasLinux(6, 12) ? "{(7, 8)}\n{(100007, 100008)}" : "unsupported");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aVolumeIsTheUpperLayerOfAnOverlay(boolean isShared) throws Exception {
    String volume = isShared ? node.newSharedVolume(0) : newVolume();
    String overlay =
        PRELUDE
            + """
            def merged(command):
                layers = 'lowerdir=lower,upperdir=upper,workdir=work'
                print(sh(f"unshare -m sh -ec 'mount -t overlay o -o {layers} merged; cd merged; {command}'"))
            """;
    Mounted first = mount(volume);
    Mounted second = isShared ? mount(volume) : first;

    run(
        first,
        overlay
            + """
            sh('mkdir -p lower/d upper work merged; echo one >lower/a; touch lower/gone lower/d/x')
            merged('mv a b; echo two >>b; rm -r gone d; mkdir d')
            """);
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
    String renames =
        """
        sh('touch a b')
        print(whiteout(b'a', b'b', 1), whiteout(b'a', b'b', 2), whiteout(b'a', b'c'), whiteout(b'b', b'd'))
        """;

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
        run(
            first,
            PRELUDE
                + """
                os.mknod('a')
                born, changed = sh('stat -c "%.9W %.9Z" a').split()
                sh('echo text >a; touch -d 2001-01-01 a; chown 5:6 a; mkdir d; mknod n b 259 70000')
                assert whiteout(b'a', b'b') == 'ok'
                assert sh('stat -c %.9W b') == born
                fields = 'stat --cached=never -c "%i %f %h %u %g %s %b %o %t %T %.9X %.9Y %.9Z'
                assert sh(fields + '" *') == sh(fields + '/%W" * | cut -d/ -f1')
                print(born == changed)
                """);
    String expected = run(first, describe);
    first.mount().close();

    var _ = node.client().volumes().snapshots().create("one", List.of(volume));
    var _ = node.client().volumes().clone(volume, "cloned");
    Path archive = folder.resolve("archive.tar");
    try (OutputStream out = Files.newOutputStream(archive)) {
      var _ = VolumeExport.write(node.client(), volume, out, Assertions::fail);
    }
    try (InputStream in = Files.newInputStream(archive)) {
      var _ = VolumeImport.read(node.client(), "imported", in, Assertions::fail);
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
    String script =
        """
        os.mknod('f')
        out = ctypes.create_string_buffer(256)
        began = time.monotonic()
        for _ in range(2000):
            assert libc.statx(-100, b'f', 0, 0xfff, out) == 0
            os.stat('f')
        print(int(time.monotonic() - began))
        """;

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

package dev.trivet.mount;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.Sharing;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which calls the kernel answers by itself, and what that costs the other mounts. */
@Tag("system")
final class KernelCacheIT extends KernelMounts {
  /** Repeats a function, and prints the number of seconds that it has begun. */
  private static final String REPEAT =
      """
      def repeat(action, seconds=1.2):
          began, calls = time.monotonic(), 0
          while calls < 100 or time.monotonic() < began + seconds:
              action(); calls += 1; time.sleep(0.002)
          print(int(time.monotonic() - began) + 1)
      """;

  private final RequestCounts requests = new RequestCounts();
  private List<Mounted> mounts = List.of();

  @ParameterizedTest
  @CsvSource({"SHARING_STRICT, 6.1", "SHARING_DELEGATED, ''"})
  void aMissingNameReachesEachMountAtMostOnceASecondUntilItIsCreated(Sharing mode, String linux)
      throws Exception {
    mounts = mountThrice(node.newSharedVolume(mode), linux, requests);
    String script =
        """
        os.mkdir('d')
        opened = [os.open(f'{mount}/d', os.O_RDONLY) for mount in mounts]
        look = lambda: [os.access('name', os.F_OK, dir_fd=fd) for fd in opened]
        look(); print('ready'); input()
        repeat(look, 2.2); input()
        look()
        open('d/name', 'w').close()
        print(look())
        """;
    Process program = startOnAll(script);
    requests.clear();

    proceed(program);

    long seconds = Long.parseLong(program.inputReader().readLine());
    assertThat(requests.of(Opcode.LOOKUP)).isBetween(3L, 3 * seconds);
    proceed(program);
    assertThat(program.inputReader().readLine()).isEqualTo("[True, True, True]");
  }

  /** Each mount looks for the names that the next one creates, as the replicas of a wiki do. */
  @ParameterizedTest
  @CsvSource({"SHARING_STRICT, ''", "SHARING_DELEGATED, 6.1"})
  void mountsThatTakeTurnsInCommonDirectoriesWaitForLeasesOnlyAtFirst(Sharing mode, String linux)
      throws Exception {
    mounts = mountThrice(node.newSharedVolume(mode), linux, requests);
    String script =
        """
        for name in 'pages', 'locks': os.mkdir(name)
        def edit(n):
            first, second = mounts[n % 3], mounts[(n + 1) % 3]
            assert not os.path.exists(f'{first}/pages/{n}')
            os.mkdir(f'{first}/locks/lock')
            open(f'{second}/pages/new', 'x').close()
            os.rename(f'{second}/pages/new', f'{second}/pages/{n}')
            os.rmdir(f'{second}/locks/lock')
            for mount in mounts:
                assert os.path.exists(f'{mount}/pages/{n}')
                assert not os.path.exists(f'{mount}/locks/lock')
        for n in range(3): edit(n)
        print('ready'); input()
        for n in range(3, 18): edit(n)
        """;
    Process program = startOnAll(script);
    long atFirst = delayedChanges();

    proceed(program);

    assertThat(program.waitFor()).isZero();
    assertThat(atFirst).isPositive();
    // Each mount learns by itself, and may have missed the first waits.
    assertThat(delayedChanges() - atFirst).as("waits in 15 edits").isLessThan(7);
  }

  /** Linux 6.1 keeps a missing name after any failed creation, and later ones after a rename. */
  @Test
  void mountsThatLoseTheRaceForANameFindItAfterTheError() throws Exception {
    CompletableFuture<Void> arrived = new CompletableFuture<>();
    CompletableFuture<Void> lost = new CompletableFuture<>();
    RequestObserver gate =
        new RequestObserver() {
          @Override
          public void begin(Request request) {
            if (request.opcode() == Opcode.RENAME2) {
              arrived.complete(null);
              lost.join();
            }
          }
        };
    mounts = mountThrice(node.newSharedVolume(0), "", gate);
    String script =
        """
        import ctypes
        libc, AT_FDCWD, RENAME_NOREPLACE = ctypes.CDLL(None, use_errno=True), -100, 1
        os.mkdir('d'); open('source', 'w').close(); os.listdir(f'{mounts[1]}/d')
        def win():
            input()
            threading.Thread(target=os.mkdir, args=(f'{mounts[1]}/d/name',)).start()
            while not os.listdir(f'{mounts[2]}/d'): time.sleep(0.005)
            print('won')
        threading.Thread(target=win).start()
        print('ready')
        libc.renameat2(AT_FDCWD, b'source', AT_FDCWD, b'd/name', RENAME_NOREPLACE)
        print(os.strerror(ctypes.get_errno()), os.path.isdir('d/name'))
        """;
    Process program = startOnAll(script);
    try {
      arrived.join();
      proceed(program);
      assertThat(program.inputReader().readLine()).isEqualTo("won");
    } finally {
      lost.complete(null);
    }

    assertThat(program.inputReader().readLine()).isEqualTo("File exists True");
  }

  @ParameterizedTest
  @ValueSource(strings = {"6.1", "6.13"})
  void aLookupBringsTheAttributesOfANewFileUnlessTheKernelIsOld(String linux) throws Exception {
    mounts = mountThrice(node.newSharedVolume(0), linux, requests);
    String script =
        """
        for n in range(20): open(str(n), 'w').close()
        print('ready'); input()
        for n in range(20): os.stat(f'{mounts[1]}/{n}')
        print('seen'); input()
        os.chmod('19', 0o600)
        print(oct(os.stat(f'{mounts[1]}/19').st_mode))
        """;
    Process program = startOnAll(script);
    requests.clear();

    proceed(program);

    assertThat(program.inputReader().readLine()).isEqualTo("seen");
    if (linux.equals("6.13")) {
      assertThat(requests.of(Opcode.GETATTR)).isLessThan(10);
    } else {
      assertThat(requests.of(Opcode.GETATTR)).isGreaterThanOrEqualTo(10);
    }
    proceed(program);
    assertThat(program.inputReader().readLine()).isEqualTo("0o100600");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theKernelKeepsAFrequentListingUntilItsDirectoryChanges(boolean isShared) throws Exception {
    mount(isShared);
    String script =
        """
        # Like rsync, this restores the directory's time, by which the kernel would notice changes.
        def create(name): open(name, 'w').close(); os.utime('.', (0, 0))
        create('old')
        print('ready'); input()
        repeat(lambda: os.listdir(mounts[-1])); input()
        for _ in range(4): os.listdir(mounts[-1]); time.sleep(0.02)
        held = os.open(mounts[-1], os.O_RDONLY)
        os.listdir(held)
        create('new')
        print(os.listdir(held), os.listdir(mounts[-1]))
        """;
    Process program = startOnAll(script);
    requests.clear();

    proceed(program);

    long seconds = Long.parseLong(program.inputReader().readLine());
    // The kernel reports a close late, and a listing that begins before that takes two reads.
    assertThat(requests.of(Opcode.READDIR, Opcode.READDIRPLUS))
        .isLessThan(2 * seconds + requests.of(Opcode.OPENDIR));
    proceed(program);
    assertThat(program.inputReader().readLine()).isEqualTo("['new', 'old'] ['new', 'old']");
  }

  /** The kernel's copy of a listing has the positions of one handle only. */
  @Test
  void aListingSkipsNoNameWhileItsReaderRemovesNamesAndOthersListTheDirectory() throws Exception {
    mount(false);
    String script =
        """
        names = [f'{n:0250}' for n in range(190)]
        for name in names: open(name, 'w').close()
        def list_often():
            for _ in range(4): os.listdir(); time.sleep(0.02)
        list_often()
        seen = []
        for entry in os.scandir():
            seen.append(entry.name)
            if len(seen) == 10:
                for name in seen: os.unlink(name)
                list_often()
        print(seen == names)
        """;

    assertThat(run(mounts.getFirst(), script)).isEqualTo("True");
  }

  @Test
  void anExclusiveMountGetsNoFlushForAFileThatWasOnlyOpenedForReading() throws Exception {
    mount(false);
    var _ = run(mounts.getFirst(), "open('file', 'w').close()");
    assertThat(requests.of(Opcode.FLUSH)).isOne();

    var _ = run(mounts.getFirst(), "open('file').read()");

    assertThat(requests.of(Opcode.FLUSH)).isEqualTo(hasLinux(5, 16) ? 1 : 2);
  }

  /** FUSE_NOTIFY_INC_EPOCH would unmount the one, and show the other as deleted. */
  @Test
  void changesOfOtherNamesLeaveNestedMountsAndOpenFilesAlone() throws Exception {
    mount(true);
    String script =
        """
        import ctypes
        libc = ctypes.CDLL(None)
        os.mkdir('nested')
        held, removed = open('held', 'w'), open('removed', 'w').close()
        CLONE_NEWNS, MS_REC, MS_PRIVATE = 0x20000, 0x4000, 0x40000
        assert libc.unshare(CLONE_NEWNS) == 0
        assert libc.mount(None, b'/', None, MS_REC | MS_PRIVATE, None) == 0
        assert libc.mount(b'test', b'nested', b'tmpfs', 0, None) == 0
        assert os.path.exists('removed') and not os.path.exists('created')
        os.rename(f'{mounts[1]}/removed', f'{mounts[1]}/created')
        print(os.path.exists('removed'), os.path.exists('created'), os.path.exists('held'),
              os.path.ismount('nested'), os.readlink(f'/proc/self/fd/{held.fileno()}').endswith('held'))
        """;

    assertThat(run(mounts.getFirst(), header() + script)).isEqualTo("False True True True True");
  }

  private void mount(boolean isShared) throws IOException {
    mounts =
        isShared
            ? mountThrice(node.newSharedVolume(0), "", requests)
            : List.of(mount(node.newVolume(0, Durability.DURABILITY_FSYNC), requests));
  }

  /** Starts a program on the first mount. Its variable {@code mounts} has the paths of all. */
  private Process startOnAll(String script) throws IOException {
    return startReady(mounts.getFirst(), header() + script);
  }

  private String header() {
    return mounts.stream()
        .map(each -> "'" + each.directory() + "'")
        .collect(joining(", ", REPEAT + "mounts = [", "]\n"));
  }

  private long delayedChanges() {
    return mounts.stream().mapToLong(Mounted::delayedChanges).sum();
  }
}

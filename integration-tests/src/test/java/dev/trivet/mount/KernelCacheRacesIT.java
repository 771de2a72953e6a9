package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.Sharing;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What a program sees of names and content while another mount is changing them. */
@Tag("system")
final class KernelCacheRacesIT extends KernelMounts {
  private static final String HELPERS =
      """
      from pathlib import Path
      a, b, c = map(Path, mounts)
      def begin(source, target, witness=c):
          # Returns when the cluster has made a rename, whose call then waits for the first mount.
          # A listing would not do, because it would wait for leases of its own.
          changed = lambda: (witness / source).parent.stat().st_mtime_ns
          before = changed()
          threading.Thread(target=os.rename, args=(b / source, b / target)).start()
          while changed() == before: time.sleep(0.005)
      """;

  private List<Mounted> mounts = List.of();

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void aRenameAListingAndALockLeaveNoCachedNameThatContradictsThem(Sharing mode) throws Exception {
    String fill =
        """
        for directory in 'rename', 'list', 'lock':
            os.mkdir(directory)
            for name in 'old', 'new': open(f'{directory}/{name}', 'w').write(name)
        open('guard', 'w').close()
        """;
    mounts = mountFilled(mode, fill, RequestObserver.NONE);
    String script =
        """
        def rename():
            os.rename(a / 'rename/old', a / 'rename/taken')
            return (a / 'rename/taken').read_text()
        def list(): return os.listdir(a / 'list'), (a / 'list/new').exists(), (a / 'list/old').read_text()
        def lock(): return fcntl.flock(guard, fcntl.LOCK_EX) or (a / 'lock/old').read_text()
        def race(call):
            all_cached.wait()
            # A listing comes from the mount's cache, which can get the rename later than another.
            begin(f'{call.__name__}/new', f'{call.__name__}/old', a if call is list else c)
            seen[call.__name__] = call()
        calls, seen, guard = [rename, list, lock], {}, open(a / 'guard')
        cached = 'rename/old', 'list/old', 'list/new', 'lock/old'
        all_cached = threading.Barrier(3, lambda: [os.stat(a / name) for name in cached])
        threads = [threading.Thread(target=race, args=(each,)) for each in calls]
        for each in threads: each.start()
        for each in threads: each.join()
        print(sorted(seen.items()))
        """;

    assertThat(runOnAll(script))
        .isEqualTo("[('list', (['old'], False, 'new')), ('lock', 'new'), ('rename', 'new')]");
    assertThat(mounts.getFirst().delayedChanges()).isPositive();
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void theLoserOfARaceToPublishADirectoryFindsTheWinner(Sharing mode) throws Exception {
    AtomicBoolean holdsNext = new AtomicBoolean(true);
    CompletableFuture<Void> arrived = new CompletableFuture<>();
    CompletableFuture<Void> lost = new CompletableFuture<>();
    RequestObserver gate =
        new RequestObserver() {
          @Override
          public void begin(Request request) {
            if (request.opcode() == Opcode.RENAME && holdsNext.getAndSet(false)) {
              arrived.complete(null);
              lost.join();
            }
          }
        };
    mounts = mountFilled(mode, "os.makedirs('d/loser/l'); os.makedirs('d/winner/w')", gate);
    String script =
        """
        def win(): input(); begin('d/winner', 'd/package'); print('won')
        threading.Thread(target=win).start()
        print('ready')
        try: os.rename(a / 'd/loser', a / 'd/package')
        except OSError as e: print(e.strerror, os.path.exists(a / 'd/package/w'))
        """;
    Process program = startReady(mounts.getFirst(), pathsOf(mounts) + HELPERS + script);

    try {
      arrived.join();
      proceed(program);
      assertThat(program.inputReader().readLine()).isEqualTo("won");
    } finally {
      lost.complete(null);
    }

    assertThat(program.inputReader().readLine()).isEqualTo("Directory not empty True");
    assertThat(program.waitFor()).isZero();
  }

  /** The other mount renames between this kernel's lookups of the source and the target. */
  @ParameterizedTest
  @CsvSource({
    "SHARING_STRICT, d/job, e/claimed, pass",
    "SHARING_DELEGATED, d/job, e/claimed, os.listdir(a / 'd')",
    "SHARING_STRICT, d/tree, d/claimed, pass",
    "SHARING_STRICT, d/job, e/replaced, os.stat(a / 'e/replaced')",
    "SHARING_STRICT, d/job, e/created, (a / target).touch(); time.sleep(1.1)",
    "SHARING_STRICT, d/job, e/claimed, (b / 'd/young').touch(); (b / 'd/job').touch()"
  })
  void oneOfTwoEqualRenamesFails(Sharing mode, String source, String target, String prelude)
      throws Exception {
    AtomicBoolean holdsNext = new AtomicBoolean();
    CompletableFuture<Void> arrived = new CompletableFuture<>();
    CompletableFuture<Void> lost = new CompletableFuture<>();
    RequestObserver gate =
        new RequestObserver() {
          @Override
          public void begin(Request request) {
            if (request.opcode() == Opcode.LOOKUP
                && target.endsWith("/" + new String(Request.takeName(request.body()), UTF_8))
                && holdsNext.getAndSet(false)) {
              arrived.complete(null);
              lost.join();
            }
          }
        };
    String fill =
        """
        os.makedirs('d/tree'); os.mkdir('e')
        for name in 'd/job', 'e/replaced': open(name, 'w').close()
        """;
    mounts = mountFilled(mode, fill, gate);
    String script =
        """
        source, target = '%s', '%s'
        for mount in a, b, c: os.stat(mount / 'd'); os.stat(mount / 'e')
        %s
        def lose():
          try: os.rename(a / source, a / target); print('both have won')
          except FileNotFoundError: print('lost')
        print('ready'); input()
        threading.Thread(target=lose).start()
        input(); begin(source, target, a); print('won')
        """
            .formatted(source, target, prelude);
    Process program = startReady(mounts.getFirst(), pathsOf(mounts) + HELPERS + script);

    try {
      holdsNext.set(true);
      proceed(program);
      arrived.join();
      proceed(program);
      assertThat(program.inputReader().readLine()).isEqualTo("won");
    } finally {
      lost.complete(null);
    }

    assertThat(program.inputReader().readLine()).isEqualTo("lost");
    assertThat(program.waitFor()).isZero();
  }

  @Test
  void aFileIsFoundUnderItsNewNameByAThreadThatHasJustUsedTheOldOne() throws Exception {
    mounts = mountFilled(Sharing.SHARING_STRICT, "open('0', 'w').close()", RequestObserver.NONE);
    String script =
        """
        def keep_fresh():
          while True: os.stat('.'); time.sleep(0.0001)
        threading.Thread(target=keep_fresh, daemon=True).start()
        for n in range(5):
          os.stat(str(n)); os.rename(b / str(n), b / str(n + 1))
        print(os.stat('5').st_size)
        """;

    assertThat(runOnAll(script)).isEqualTo("0");
  }

  @Test
  void aThreadThatDiesInAProgramIsNoticed() throws Exception {
    Mounted mounted = mount(node.newVolume(0, Durability.DURABILITY_FSYNC));

    start(mounted, "threading.Thread(target=os.stat, args=('missing',)).start()").waitFor();

    assertThat(hasThreadDied()).isTrue();
  }

  @Test
  void ofTwoMountsThatCreateOrRemoveAnExtendedAttributeOnlyOneSucceeds() throws Exception {
    mounts = mountFilled(Sharing.SHARING_STRICT, "open('f', 'w').close()", RequestObserver.NONE);
    String script =
        """
        import errno
        from concurrent.futures import ThreadPoolExecutor
        together, pool = threading.Barrier(3), ThreadPoolExecutor(3)
        def race(call):
          def attempt(mount):
            os.listxattr(mount / 'f'); together.wait()
            try: call(mount / 'f'); return 'ok'
            except OSError as e: return errno.errorcode[e.errno]
          return ' '.join(sorted(pool.map(attempt, (a, b, c))))
        create = lambda path: os.setxattr(path, 'user.claim', b'', os.XATTR_CREATE)
        remove = lambda path: os.removexattr(path, 'user.claim')
        print(sorted({race(call) for call in 20 * [create, remove]}))
        """;

    assertThat(runOnAll(script)).isEqualTo("['EEXIST EEXIST ok', 'ENODATA ENODATA ok']");
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void anRsyncOfManyDirectoriesMakesNoUnrelatedWriteWaitForALease(Sharing mode) throws Exception {
    String fill =
        """
        for n in range(20): os.makedirs(f'site/{n}'); open(f'site/{n}/code', 'w').close()
        os.mkdir('sessions'); open('sessions/old', 'w').close()
        """;
    mounts = mountFilled(mode, fill, RequestObserver.NONE);
    String script =
        """
        import subprocess
        for n in range(20): os.makedirs(f'{release}/{n}'); Path(f'{release}/{n}/code').write_text('new')
        def serve():
            for n in range(20): os.stat(a / f'site/{n}/code')
        def save():
            with open(c / 'sessions/old', 'r+') as file: file.write('1')
            (c / f'sessions/{time.time_ns()}').write_text('1')
        def repeat(work):
            while copy.poll() is None: work(); time.sleep(0.02)
        kept = open(a / 'sessions/old'); serve()
        copy = subprocess.Popen([rsync, '-r', release + '/', b / 'site'])
        threads = [threading.Thread(target=repeat, args=(each,)) for each in (serve, save)]
        for each in threads: each.start()
        for each in threads: each.join()
        print(copy.wait(), {(a / f'site/{n}/code').read_text() for n in range(20)})
        """;
    String paths =
        "rsync, release = '%s', '%s'\n"
            .formatted(ForeignProgram.RSYNC.require(), folder.resolve("release"));

    assertThat(runOnAll(paths + script)).isEqualTo("0 {'new'}");
    // A rename that is slower than the test expects can add one to the two.
    assertThat(mounts.get(1).leaseWaits()).as("waits of rsync").isBetween(1L, 3L);
    assertThat(mounts.get(2).leaseWaits()).as("waits of the other writer").isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void aWriteThroughANameThatHasJustChangedWaitsForItsLease(Sharing mode) throws Exception {
    String fill =
        """
        for kind in 'file', 'again', 'link', 'tree': os.makedirs(f'{kind}/d')
        for name in 'file/d/new', 'file/d/old', 'again/d/new', 'again/d/old': open(name, 'w').close()
        for name in 'new', 'old':
            os.mkdir(f'link/{name}'); open(f'link/{name}/f', 'w').close()
            os.symlink(f'../{name}', f'link/d/{name}')
        os.makedirs('tree/d/old'); os.makedirs('tree/d/new'); open('tree/d/new/f', 'w').close()
        """;
    String script =
        """
        name = f'{kind}/d/old' + ('/f' if kind in ('link', 'tree') else '')
        os.path.exists(a / name)
        begin(f'{kind}/d/new', f'{kind}/d/old')
        if kind == 'again':
            (c / 'again/next').write_text('written')
            os.rename(c / 'again/next', c / name)
        else:
            with open(c / name, 'r+') as file: file.write('written')
        print((a / name).read_text())
        """;
    mounts = mountFilled(mode, fill, RequestObserver.NONE);

    // The mounts take turns, because two waits for one of them would end its caching of files.
    for (String kind : List.of("file", "again", "link", "tree")) {
      Collections.rotate(mounts, 1);
      assertThat(runOnAll("kind = '" + kind + "'\n" + script)).as(kind).isEqualTo("written");
    }
    assertThat(mounts).allMatch(each -> each.delayedChanges() > 0);
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void programsThatCloseAFileBeforeTheyUnmapItLoseNoUpdate(Sharing mode) throws Exception {
    mounts = mountFilled(mode, "open('counter', 'wb').write(bytes(4096))", RequestObserver.NONE);
    String script =
        """
        import ctypes
        libc = ctypes.CDLL(None)
        libc.mmap.restype = ctypes.c_void_p
        for n in range(20):
            fd = os.open(f'{mounts[n % 2]}/counter', os.O_RDWR)
            at = ctypes.c_void_p(libc.mmap(None, 4096, 3, mmap.MAP_SHARED, fd, 0))
            os.close(fd)
            ctypes.c_byte.from_address(at.value).value += 1
            if needs_msync: libc.msync(at, 4096, 4)
            libc.munmap(at, 4096)
        print((c / 'counter').read_bytes()[0])
        """;

    String header = hasLinux(6, 16) ? "needs_msync = False\n" : "needs_msync = True\n";
    assertThat(runOnAll(header + script)).isEqualTo("20");
  }

  @Test
  void anUnmountKeepsWhatIsMappedThroughACopyOfTheMount() throws Exception {
    String volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    Mounted mounted = mount(volume);
    String script =
        """
        import ctypes
        CLONE_NEWNS, MS_REC, MS_PRIVATE, libc = 0x20000, 0x4000, 0x40000, ctypes.CDLL(None)
        assert libc.unshare(CLONE_NEWNS) == 0
        assert libc.mount(None, b'/', None, MS_REC | MS_PRIVATE, None) == 0
        fd = os.open('file', os.O_CREAT | os.O_RDWR); os.ftruncate(fd, 65536)
        pages = mmap.mmap(fd, 0); pages[:] = b'x' * 65536
        print('ready'); input()
        """;
    var _ = startReady(mounted, script);

    Unmount.run(mounted.directory());

    assertThat(run(mount(volume), "print(open('file').read().count('x'))")).isEqualTo("65536");
  }

  @Test
  void aRewriteKeepsNothingOfTheOldContent() throws Exception {
    mounts =
        mountFilled(Sharing.SHARING_STRICT, "open('f', 'w').write('x' * 9)", RequestObserver.NONE);
    String variants =
        """
        def empty(change, flags=os.O_RDWR | os.O_TRUNC):
            (b / 'f').write_text('x' * 9)
            fd = os.open(a / 'f', flags); change(fd)
            own = os.fstat(fd).st_size, (a / 'f').read_bytes(); os.close(fd)
            seen = (c / 'f').read_bytes()
            assert own == (len(seen), seen), (own, seen)
            print(seen.replace(bytes(1), b'.')[:9].decode(), len(seen))
        empty(lambda fd: None)
        empty(lambda fd: None, os.O_RDONLY | os.O_TRUNC)
        empty(lambda fd: os.pwrite(fd, b'hole', 2))
        empty(lambda fd: (os.write(fd, b'a'), os.pwrite(fd, b'b', 3)))
        empty(lambda fd: (os.write(fd, b'a'), os.ftruncate(fd, 3)))
        empty(lambda fd: (os.write(fd, b'first'), os.ftruncate(fd, 0), os.pwrite(fd, b'2', 0)))
        empty(lambda fd: (os.ftruncate(fd, 0), os.write(fd, b'end')), os.O_WRONLY | os.O_APPEND)
        empty(lambda fd: os.write(fd, b'y' * (9 << 20)))
        """;
    assertThat(runOnAll(variants).lines())
        .containsExactly(
            " 0", " 0", "..hole 6", "a..b 4", "a.. 3", "2 1", "end 3", "yyyyyyyyy 9437184");
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void aTruncationThatHasReturnedRemovesNoLaterWriteOfAnotherMount(Sharing mode) throws Exception {
    mounts = mountFilled(mode, "open('log', 'w').close()", RequestObserver.NONE);
    String script =
        """
        def append(fd, line):
          fcntl.flock(fd, fcntl.LOCK_EX); os.write(fd, line); os.fsync(fd); os.close(fd)
        seen = set()
        for old in 'old', '', 'old', '':
          (a / 'log').write_text(old); (b / 'log').read_text()
          first = os.open(a / 'log', os.O_WRONLY | os.O_APPEND | os.O_TRUNC)
          append(os.open(b / 'log', os.O_WRONLY | os.O_APPEND), b'b')
          append(first, b'a')
          seen.add((c / 'log').read_text())
        print(seen)
        """;

    assertThat(runOnAll(script)).isEqualTo("{'ba'}");
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void readersSeldomFindAFileEmptyThatIsWrittenAtOnce(Sharing mode) throws Exception {
    mounts =
        mountFilled(mode, "os.mkdir('d'); open('d/old', 'w').write('0')", RequestObserver.NONE);
    String script =
        """
        turn, empty = 0, set()
        def read(mount):
            while turn < 20:
                for name in 'old', f'new-{(seen := turn)}':
                    try:
                        if not (mount / 'd' / name).read_text(): empty.add((name, seen))
                    except FileNotFoundError: pass
                time.sleep(0.001)
        for each in b, c: threading.Thread(target=read, args=(each,)).start()
        while turn < 20:
            for name in 'old', f'new-{turn}': (a / 'd' / name).write_text('content')
            turn += 1
        print(len(empty))
        """;

    // The wait for a new file is limited, so a busy machine can miss some of the 40.
    assertThat(Integer.parseInt(runOnAll(script))).isLessThan(10);
  }

  private String runOnAll(String script) throws Exception {
    return run(mounts.getFirst(), pathsOf(mounts) + HELPERS + script);
  }
}

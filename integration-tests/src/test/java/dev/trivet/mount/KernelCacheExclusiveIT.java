package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.log.Durability;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The kernel of an exclusive mount keeps its cache, which hides no change and no fence. */
@Tag("system")
final class KernelCacheExclusiveIT extends KernelMounts {
  private static final int[] CACHEABLE = {
    Opcode.LOOKUP, Opcode.GETATTR, Opcode.READ, Opcode.READDIR, Opcode.READDIRPLUS, Opcode.GETXATTR
  };

  private static String newVolume() {
    return node.newVolume(0, Durability.DURABILITY_FSYNC);
  }

  @Test
  void readingAnUnchangedTreeAfterAPauseOnlyOpensAndClosesIt() throws Exception {
    readAgainAfter(2, 10, "", CACHEABLE);
  }

  @Test
  @Tag("long")
  void readingAnUnchangedTreeAfterAnIdleMinuteTakesNoLookupGetattrOrRead() throws Exception {
    // Some systems evict pages that are idle for so long. Those of listings cannot be locked.
    String lockPages =
        """
        import ctypes
        locked = [mmap.mmap(f.fileno(), 0, prot=mmap.PROT_READ) for n in range(300) for f in [open(f'{n}/file')]]
        MCL_CURRENT = 1; ctypes.CDLL(None).mlockall(MCL_CURRENT)
        """;
    readAgainAfter(61, 1, lockPages, Opcode.LOOKUP, Opcode.GETATTR, Opcode.READ);
  }

  private void readAgainAfter(int idleSeconds, int attempts, String prelude, int... unwanted)
      throws Exception {
    String volume = newVolume();
    Mounted writer = mount(volume);
    String fill =
        """
        for n in range(300):
            os.mkdir(str(n)); open(f'{n}/file', 'w').write(str(n)); os.symlink('file', f'{n}/link')
        """;
    var _ = run(writer, fill);
    writer.mount().close();
    RequestCounts requests = new RequestCounts();
    // The kernel asks for the access time again after it has read content, so two passes fill it.
    String script =
        """
        def read():
            total = 0
            for name in os.listdir():
                assert os.path.isdir(name) and not os.path.exists(f'{name}/missing')
                total += sum(int(open(f'{name}/{each}').read()) for each in os.listdir(name))
            return total
        read(); read()
        for name in os.listdir(): os.stat(name)
        print('ready')
        for seconds in sys.stdin: time.sleep(int(seconds)); print(read())
        """;
    Process program = startReady(mount(volume, requests), prelude + script);
    assertThat(requests.of(Opcode.READ)).isGreaterThanOrEqualTo(300);

    // A kernel that is short of memory may evict anything, which earns it another attempt.
    for (int attempt = 0; attempt < attempts && requests.of(unwanted) > 0; attempt++) {
      requests.clear();
      program.outputWriter().append(idleSeconds + "\n").flush();
      assertThat(program.inputReader().readLine()).isEqualTo("89700");
    }

    assertThat(requests.of(unwanted)).isZero();
    assertThat(requests.of(Opcode.OPEN)).isEqualTo(600);
    if (prelude.isEmpty()) {
      assertThat(requests.of(Opcode.READLINK)).isLessThan(300);
    }
  }

  @Test
  void programsNoticeAFenceAlthoughEverythingIsCached() throws Exception {
    Mounted mounted = mount(newVolume());
    String script =
        """
        os.mkdir('d'); open('d/file', 'w').write('cached'); os.fsync(os.open('.', 0))
        directory, held = os.open('d', 0), os.open('d/file', 0)
        def fails(call):
            try: call()
            except OSError as e: return e.errno == 5
        by_path = [lambda: os.stat(f'{sys.argv[1]}/d/file'), lambda: os.stat('d/missing'),
                   lambda: os.fstat(held), lambda: os.pread(held, 1, 6), lambda: os.pread(held, 6, 0)]
        assert not any(fails(call) for call in 2 * by_path)
        print('ready'); input()
        fails(lambda: os.mkdir('other') or os.fsync(directory))
        print(fails(lambda: os.open('file', 0, dir_fd=directory)), fails(lambda: os.listdir(directory)))
        while not all(fails(call) for call in by_path): time.sleep(0.02)
        print('noticed')
        """;
    Process program = startReady(mounted, script);
    mounted.channel().rejection = _ -> ErrorCode.SESSION_EXPIRED;

    proceed(program);

    assertThat(program.inputReader().lines()).containsExactly("True True", "noticed");
    assertThat(mounted.mount().isServed()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      textBlock =
          """
          os.mkdir('new')         ; ['new', 'old'] True 0o600
          os.unlink('old')        ; [] False False
          os.rename('old', 'new') ; ['new'] True False
          os.chmod('old', 0o400)  ; ['old'] False 0o400
          """)
  void theChangeOfAKilledProcessBecomesVisible(String change, String expected) throws Exception {
    Mounted mounted = mount(node.newVolume(0, Durability.DURABILITY_CLOSE));
    String look =
        """
        new = os.path.exists('new')
        mode = os.path.exists('old') and oct(os.stat('old').st_mode & 0o777)
        """;
    var _ = run(mounted, "os.close(os.open('old', os.O_CREAT, 0o600)); os.listdir()\n" + look);
    mounted.cutOff("Mutate");
    mounted.channel().forgetCalls();
    Process killed = start(mounted, change);
    await().until(() -> mounted.channel().calls().contains("Mutate"));
    killed.destroyForcibly().waitFor();

    mounted.cutOff();

    String report = look + "print(os.listdir(), new, mode)";
    await().untilAsserted(() -> assertThat(run(mounted, report)).isEqualTo(expected));
  }

  @Test
  void changingADirectoryAgainTakesNoMoreGetattrThanTheKernelItselfNeeds() throws Exception {
    // Older kernels forget a directory's mode at each change, and newer ones keep it. A shared
    // mount that is alone does not notify its kernel, so it shows what this one does.
    long needed = getattrsOfFilling(node.newSharedVolume(0));

    assertThat(getattrsOfFilling(newVolume())).isLessThan(needed + 100);
  }

  private long getattrsOfFilling(String volume) throws Exception {
    RequestCounts requests = new RequestCounts();
    String script =
        """
        os.mkdir('d')
        for n in range(200): os.close(os.open(f'd/{n}', os.O_CREAT | os.O_WRONLY))
        """;
    var _ = run(mount(volume, requests), script);
    return requests.of(Opcode.GETATTR);
  }

  @Test
  void eachAttributeOfADirectoryFollowsRepeatedChanges() throws Exception {
    String script =
        """
        import ctypes, struct
        def field(mask, offset, layout):
            result = ctypes.create_string_buffer(256)
            assert ctypes.CDLL(None).statx(-100, b'd', 0, mask, result) == 0
            return struct.unpack_from(layout, result, offset)
        links, ctime, mtime = (4, 16, 'I'), (0x80, 96, 'qI'), (0x40, 112, 'qI')
        os.makedirs('d/first')
        for attribute in links, ctime, mtime:
            for change in (lambda: os.mkdir('d/a'), lambda: os.rename('d/a', 'a'),
                           lambda: os.rename('a', 'd/a'), lambda: os.rmdir('d/a')):
                before = field(*attribute); time.sleep(0.002); change()
                assert field(*attribute) != before, attribute
        print(os.stat('d').st_nlink)
        """;

    assertThat(run(mount(newVolume()), script)).isEqualTo("3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "os.mkdir('d/earlier'); os.rmdir('d/earlier')"})
  void attributesThatAChangeHasOvertakenAreNotCached(String earlierChanges) throws Exception {
    AtomicBoolean holdsNext = new AtomicBoolean();
    CompletableFuture<Void> held = new CompletableFuture<>();
    CompletableFuture<Void> overtaken = new CompletableFuture<>();
    RequestObserver gate =
        new RequestObserver() {
          @Override
          public void responding(Request request, int errno) {
            if (request.opcode() == Opcode.GETATTR && holdsNext.getAndSet(false)) {
              held.complete(null);
              overtaken.join();
            }
          }
        };
    String script =
        """
        import ctypes
        AT_FDCWD, AT_STATX_FORCE_SYNC, STATX_NLINK = -100, 0x2000, 4
        os.mkdir('d')
        %s
        os.stat('d')
        arguments = AT_FDCWD, b'd', AT_STATX_FORCE_SYNC, STATX_NLINK, ctypes.create_string_buffer(256)
        slow = threading.Thread(target=ctypes.CDLL(None).statx, args=arguments)
        print('ready'); input()
        slow.start(); input()
        os.mkdir('d/child'); print('made')
        slow.join(); print(os.stat('d').st_nlink)
        """
            .formatted(earlierChanges);
    Process program = startReady(mount(newVolume(), gate), script);

    try {
      holdsNext.set(true);
      proceed(program);
      held.join();
      proceed(program);
      assertThat(program.inputReader().readLine()).isEqualTo("made");
    } finally {
      overtaken.complete(null);
    }

    assertThat(program.inputReader().readLine()).isEqualTo("3");
  }

  @Test
  void whatTheKernelCannotInferFromItsOwnCallsIsCorrected() throws Exception {
    String script =
        """
        import ctypes, struct
        os.makedirs('a/moved'); os.mkdir('b'); os.listdir('a/moved')
        os.rename('a/moved', 'b/moved')
        with open('sparse', 'wb', 0) as f:
            f.truncate(1 << 20); f.write(bytes(4096)); os.fsync(f.fileno())
            f.seek(0); f.write(bytes(4096)); os.stat('sparse'); os.fsync(f.fileno())
        while os.stat('sparse').st_blocks != 8: time.sleep(0.02)
        names = ctypes.create_string_buffer(256)
        ctypes.CDLL(None).getdents64(os.open('b/moved', 0), names, 256)
        print(struct.unpack_from('Q', names, 24)[0] == os.stat('b').st_ino)
        """;

    assertThat(run(mount(newVolume()), script)).isEqualTo("True");
  }

  @Test
  void aFileKeepsItsOtherLinkIfTheRemovingProcessRunsLate() throws Exception {
    String script =
        """
        import signal
        names, current, others = [str(n) for n in range(8)], mmap.mmap(-1, 1), []
        os.mkdir('tmp'); os.mkdir('new')
        for name in names: open('tmp/' + name, 'w').close(); os.link('tmp/' + name, 'new/' + name)
        os.fsync(os.open('.', os.O_RDONLY))
        os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
        for checks in True, False:
          if not (child := os.fork()):
            signal.alarm(150)
            while True: checks and os.access(f'new/{current[0]}', os.R_OK)
          others.append(child)
        if not (remover := os.fork()):
          os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
          for name in names: current[0] = int(name); os.unlink('tmp/' + name)
          os._exit(0)
        os.waitpid(remover, 0)
        for child in others: os.kill(child, signal.SIGKILL)
        for name in names: os.link('new/' + name, 'tmp/' + name)
        print({os.stat('new/' + name).st_nlink for name in names})
        """;

    assertThat(run(mount(newVolume()), script)).isEqualTo("{2}");
  }

  @Test
  void theTimeThatWasReadDuringADirectWriteIsNotKept() throws Exception {
    CompletableFuture<Void> held = new CompletableFuture<>();
    CompletableFuture<Void> overtaken = new CompletableFuture<>();
    RequestObserver gate =
        new RequestObserver() {
          @Override
          public void begin(Request request) {
            if (request.opcode() == Opcode.WRITE) {
              held.complete(null);
              overtaken.join();
            }
          }
        };
    String script =
        """
        import ctypes, struct
        setup, submit, get_events = (206, 209, 208) if os.uname().machine == 'x86_64' else (0, 2, 4)
        call, long, context = ctypes.CDLL(None).syscall, ctypes.c_long, ctypes.c_long()
        fd = os.open('f', os.O_CREAT | os.O_RDWR | os.O_DIRECT)
        os.ftruncate(fd, 8192); os.utime(fd, (1, 1)); os.fsync(fd)
        page = mmap.mmap(-1, 4096); address = ctypes.addressof(ctypes.c_char.from_buffer(page))
        write = ctypes.create_string_buffer(struct.pack('QIIHhIQQq', 0, 0, 0, 1, 0, fd, address, 4096, 0), 64)
        assert call(setup, 1, ctypes.byref(context)) == 0
        assert call(submit, context, long(1), ctypes.byref(long(ctypes.addressof(write)))) == 1
        print('ready'); input()
        print(os.fstat(fd).st_mtime)
        assert call(get_events, context, long(1), long(1), ctypes.create_string_buffer(32), None) == 1
        print(os.fstat(fd).st_mtime > 1)
        """;
    Process program = startReady(mount(newVolume(), gate), script);

    try {
      held.join();
      proceed(program);
      assertThat(program.inputReader().readLine()).isEqualTo("1.0");
    } finally {
      overtaken.complete(null);
    }

    assertThat(program.inputReader().readLine()).isEqualTo("True");
  }

  @Test
  void anOldKernelCopiesByItselfIfTheTargetGrows() throws Exception {
    Mounted mounted = mountAsOn("5.15", newVolume());
    String script =
        """
        size = 1 << 20
        with open('source', 'wb') as file: file.write(os.urandom(size))
        log = os.open('log', os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        source, target, copied = os.open('source', 0), os.open('log', os.O_WRONLY), 0
        while copied < size: copied += os.copy_file_range(source, target, size)
        os.write(log, b'appended line'); os.fsync(log)
        print(open('log', 'rb').read().find(b'appended line'))
        """;

    assertThat(run(mounted, script)).isEqualTo("1048576");
    assertThat(mounted.channel().mutations())
        .isNotEmpty()
        .noneMatch(each -> each.getOperationsList().stream().anyMatch(Operation::hasCopyRange));
  }
}

package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.local.Python;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.mount.resume.RequestObserver;
import java.io.IOException;
import java.util.Collections;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Races between a shared mount and its kernel, forced by holding requests back. */
@Tag("system")
final class SharedRacesIT extends KernelMounts {
  /** The most requests that one mount handles at a time. */
  private static final int THREADS = 24;

  private final Gate gate = new Gate();

  /** Records the opcodes of requests, and holds back the responses to one of them. */
  private static final class Gate implements RequestObserver {
    final Queue<Integer> opcodes = new ConcurrentLinkedQueue<>();
    final CompletableFuture<Void> opened = new CompletableFuture<>();
    volatile int heldOpcode;

    @Override
    public void begin(Request request) {
      if (request.opcode() == Opcode.WRITE) {
        pass(request);
      }
    }

    @Override
    public void responding(Request request, int errno) {
      if (request.opcode() != Opcode.WRITE) {
        pass(request);
      }
    }

    private void pass(Request request) {
      opcodes.add(request.opcode());
      if (request.opcode() == heldOpcode) {
        opened.join();
      }
    }

    void hold(int opcode) {
      opcodes.clear();
      heldOpcode = opcode;
    }

    void awaitSeen(int opcode, int count) {
      await().until(() -> Collections.frequency(opcodes, opcode) >= count);
    }
  }

  private record Pair(Mounted gated, Mounted other) {}

  private Pair mountTwice() throws IOException {
    String volume = node.newSharedVolume(0);
    Mounted other = mount(volume);
    return new Pair(mount(volume, gate), other);
  }

  /** Each appended page is locked by a read that no thread is free to answer. */
  @Test
  void appendsOnAllThreadsDoNotWaitForTheReadsBehindThem() throws Exception {
    Pair mounts = mountTwice();
    String script =
        Python.set("count", THREADS) + Python.file("python/shared_races/appends_and_reads.py");
    Process program = startReady(mounts.gated(), script);
    try {
      gate.hold(Opcode.WRITE);
      proceed(program);
      gate.awaitSeen(Opcode.WRITE, THREADS);
      proceed(program);
      assertThat(program.inputReader().readLine()).isEqualTo("reading");
    } finally {
      gate.opened.complete(null);
    }

    await().until(() -> !program.isAlive());
    assertThat(program.inputReader().readLine()).isEqualTo("{b'oldnew'}");
  }

  /** The kernel ignores the notification of the change, because it does not know the inode yet. */
  @ParameterizedTest
  @ValueSource(ints = {Opcode.LOOKUP, Opcode.READDIRPLUS})
  void aChangeThatOvertakesTheFirstAttributesOfAnInodeIsSeen(int opcode) throws Exception {
    Pair mounts = mountTwice();
    // Unlike that of a new file, the name of a new directory is cached.
    var _ = run(mounts.other(), "os.mkdir('d', 0o755)");
    String first = opcode == Opcode.LOOKUP ? "os.open('d', os.O_PATH)" : "os.listdir()";
    String script =
        Python.set("first", first) + Python.file("python/shared_races/first_attributes.py");
    Process program = startReady(mounts.gated(), script);
    try {
      gate.hold(opcode);
      proceed(program);
      gate.awaitSeen(opcode, 1);
      var _ = run(mounts.other(), "os.chmod('d', 0o700)");
    } finally {
      gate.opened.complete(null);
    }

    assertThat(program.inputReader().readLine()).isEqualTo("0o700");
  }

  /**
   * Holds back the first drop of pages. Each of its requests for attributes is then handled while
   * the response to a second drop's request for the size is under way.
   */
  private static final class InterleavedDrops implements RequestObserver {
    private final Semaphore allowed = new Semaphore(0);
    private final Semaphore handled = new Semaphore(0);
    volatile int firstPid;
    volatile int secondPid;

    private static boolean fetchesAttributes(Request request) {
      // The directory through which a drop opens its file has a negative node id.
      return (request.opcode() == Opcode.LOOKUP && request.node() < 0)
          || (request.opcode() == Opcode.GETATTR && request.node() > FileTypes.ROOT);
    }

    @Override
    public void begin(Request request) {
      if (firstPid == 0 && request.node() < 0 && fetchesAttributes(request)) {
        firstPid = request.pid();
      }
      if (request.pid() == firstPid && fetchesAttributes(request)) {
        allowed.acquireUninterruptibly();
      }
    }

    @Override
    public void responding(Request request, int errno) {
      if (firstPid == 0) {
        return;
      }
      if (request.opcode() == Opcode.RELEASE) {
        finish();
      } else if (request.pid() == firstPid) {
        handled.release();
      } else if (request.opcode() == Opcode.OPEN) {
        secondPid = request.pid();
      } else if (request.pid() == secondPid && fetchesAttributes(request)) {
        allowed.release();
        handled.acquireUninterruptibly();
      }
    }

    void finish() {
      allowed.release(THREADS);
      handled.release(THREADS);
    }
  }

  @Test
  void aLockFetchesTheSizeWhileAnEarlierDropOfPagesIsRunning() throws Exception {
    String volume = node.newSharedVolume(0);
    Mounted other = mount(volume);
    var _ = run(other, "open('f', 'w').write('old')");
    InterleavedDrops drops = new InterleavedDrops();
    String script = Python.file("python/shared_races/size_under_lock.py");
    Process program = startReady(mount(volume, drops), script);
    try {
      var _ = run(other, "open('f', 'a').write('new')");
      await().until(() -> drops.firstPid != 0);
      proceed(program);

      await().until(() -> !program.isAlive());
    } finally {
      drops.finish();
    }

    assertThat(drops.secondPid).isNotZero();
    assertThat(program.inputReader().readLine()).isEqualTo("9");
  }

  /** Nothing could kill a process that waits for a FLUSH while the driver is away. */
  @Test
  void theShellThatDropsPagesDoesNotWaitForItsClose() throws Exception {
    Pair mounts = mountTwice();
    var _ = run(mounts.other(), "open('f', 'w').write('old')");
    var _ = startReady(mounts.gated(), "f = open('f'); f.read(); print('ready'); input()");
    gate.opcodes.clear();

    var _ = run(mounts.other(), "open('f', 'a').write('new')");

    gate.awaitSeen(Opcode.RELEASE, 1);
    assertThat(gate.opcodes).contains(Opcode.OPEN).doesNotContain(Opcode.FLUSH);
  }
}

package dev.trivet.mount;

import static dev.trivet.mount.InProcessMounts.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.local.Python;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.nio.TrivetFileSystems;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.log.Sharing;
import java.io.InterruptedIOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Calls that wait for a recall which does not end, as behind the blocked journal of a dead owner.
 * Here the cluster never learns of the owner's returns.
 */
@Tag("system")
final class RecallWaitsIT extends KernelMounts {
  /** More than the threads for the requests of a mount, and for the calls of a file system. */
  private static final int CALLERS = 40;

  private static final String STAT_ALL =
      Python.set("callers", CALLERS) + Python.file("python/recall_waits/stat_all.py");

  /** Not in the root, which the kernel locks for each lookup there. */
  private static final String USE_UNRELATED =
      "open('other/file', 'w').write('text'); print(open('other/file').read())";

  /** The opcodes of the requests that are being handled, by number. */
  private final Map<Long, Integer> handled = new ConcurrentHashMap<>();

  private String volume;
  private SharingMount owner;

  @BeforeEach
  void mountOwner() {
    volume = node.newSharedVolume(Sharing.SHARING_DELEGATED);
    owner = new SharingMount(node, volume);
    owner.channel.beforeMutate = RecallWaitsIT::withoutReturns;
  }

  @AfterEach
  void closeOwner() {
    owner.close();
  }

  /** The owner does not get the root either, which has the unrelated files. */
  private static MutateRequest withoutReturns(MutateRequest request) {
    MutateRequest.Builder changed = request.toBuilder();
    for (Operation.Builder operation : changed.getOperationsBuilderList()) {
      if (operation.hasReturnInodes()) {
        operation.getReturnInodesBuilder().clearRanges();
      } else if (operation.getOfferInodes().getInodesList().contains(SharingMount.ROOT)) {
        operation.getOfferInodesBuilder().clearInodes();
      }
    }
    return changed.build();
  }

  @Test
  void waitingCallsLeaveThreadsForOtherFilesAndEndWhenTheyAreKilled() throws Exception {
    Mounted mounted = mountObserved();
    holdDirectories(CALLERS);
    Process killed = start(mounted, STAT_ALL);
    await().until(() -> handled.size() == CALLERS);

    assertThat(run(mounted, USE_UNRELATED)).isEqualTo("text");
    killed.destroyForcibly().waitFor();
    await().until(handled::isEmpty);

    Process patient = start(mounted, STAT_ALL);
    await().until(() -> handled.size() == CALLERS);
    owner.close();
    assertThat(patient.inputReader().readLine()).isEqualTo(String.valueOf(CALLERS));
  }

  @Test
  void aKilledChangeIsNotMadeAndHoldsUpNoLaterRequest() throws Exception {
    Mounted mounted = mountObserved();
    long file =
        owner.call(files -> files.make(SharingMount.node("f", FileTypes.REGULAR))).getInode();
    // Such a descriptor is not open on the mount, and a change through it needs no lookup.
    Process killed = startReady(mounted, Python.file("python/recall_waits/killed_change.py"));
    SetAttributes change = SetAttributes.newBuilder().setInode(file).setMode(0600).build();
    while (!owner.owns(file)) {
      owner.run(files -> files.setAttributes(change));
    }
    proceed(killed);
    await().until(() -> handled.containsValue(Opcode.SETATTR));

    killed.destroyForcibly().waitFor();

    await().until(handled::isEmpty);
    assertThat(run(mounted, USE_UNRELATED)).isEqualTo("text");
    owner.close();
    assertThat(run(mounted, "print(oct(os.stat('f').st_mode))")).isEqualTo("0o100600");
  }

  @Test
  void anInterruptedChangeOfAJavaProgramIsNotMadeAndHoldsUpNoLaterCall() throws Exception {
    try (FileSystem files = openInJava()) {
      holdDirectories(1);
      Path file = files.getPath("/held-0/new");
      FutureTask<Path> creation = new FutureTask<>(() -> Files.createFile(file));
      Thread caller = Thread.ofPlatform().start(creation);
      await().until(() -> readingThreads() == 1);

      caller.interrupt();

      assertThatThrownBy(creation::get).hasCauseInstanceOf(InterruptedIOException.class);
      assertThat(Files.write(files.getPath("/unrelated"), bytes(5))).hasBinaryContent(bytes(5));
      owner.close();
      assertThat(file.getParent()).isEmptyDirectory();
    }
  }

  @Test
  void waitingCallsOfAJavaProgramLeaveThreadsForOtherFiles() throws Exception {
    try (FileSystem files = openInJava()) {
      holdDirectories(1);
      Path held = files.getPath("/held-0");
      List<FutureTask<BasicFileAttributes>> waiting = new ArrayList<>();
      for (int i = 0; i < CALLERS; i++) {
        waiting.add(new FutureTask<>(() -> Files.readAttributes(held, BasicFileAttributes.class)));
        Thread.startVirtualThread(waiting.getLast());
      }
      await().until(() -> readingThreads() == CALLERS);

      assertThat(Files.write(files.getPath("/unrelated"), bytes(5))).hasBinaryContent(bytes(5));

      owner.close();
      for (FutureTask<BasicFileAttributes> each : waiting) {
        assertThat(each.get().isDirectory()).isTrue();
      }
    }
  }

  private FileSystem openInJava() throws Exception {
    return TrivetFileSystems.open(node.client(), volume, Map.of("timeout", "2m"));
  }

  private static long readingThreads() {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(thread -> thread.getKey().getName().startsWith("trivet-files-"))
        .filter(thread ->
            Arrays.stream(thread.getValue())
                .anyMatch(frame -> frame.getMethodName().equals("loadInode")))
        .count();
  }

  private Mounted mountObserved() throws Exception {
    Mounted mounted =
        mount(
            volume,
            new RequestObserver() {
              @Override
              public void begin(Request request) {
                handled.put(request.unique(), request.opcode());
              }

              @Override
              public void end(Request request) {
                handled.remove(request.unique());
              }
            });
    Files.createDirectory(mounted.directory().resolve("other"));
    return mounted;
  }

  private void holdDirectories(int count) {
    for (int i = 0; i < count; i++) {
      owner.enterNew("held-" + i);
    }
  }
}

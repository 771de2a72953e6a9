package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.local.Python;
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
    String lockPages = Python.file("python/kernel_cache_exclusive/lock_pages.py");
    readAgainAfter(61, 1, lockPages, Opcode.LOOKUP, Opcode.GETATTR, Opcode.READ);
  }

  private void readAgainAfter(int idleSeconds, int attempts, String prelude, int... unwanted)
      throws Exception {
    String volume = newVolume();
    Mounted writer = mount(volume);
    String fill = Python.file("python/kernel_cache_exclusive/fill_tree.py");
    var _ = run(writer, fill);
    writer.mount().close();
    RequestCounts requests = new RequestCounts();
    // The kernel asks for the access time again after it has read content, so two passes fill it.
    String script = Python.file("python/kernel_cache_exclusive/read_tree_twice.py");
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
    String script = Python.file("python/kernel_cache_exclusive/notice_fence.py");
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
    String look = Python.file("python/kernel_cache_exclusive/look_at_names.py");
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
    String script = Python.file("python/kernel_cache_exclusive/change_directory.py");
    var _ = run(mount(volume, requests), script);
    return requests.of(Opcode.GETATTR);
  }

  @Test
  void eachAttributeOfADirectoryFollowsRepeatedChanges() throws Exception {
    String script = Python.file("python/kernel_cache_exclusive/directory_attributes.py");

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
        Python.set("earlier_changes", earlierChanges)
            + Python.file("python/kernel_cache_exclusive/overtaken_attributes.py");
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
    String script = Python.file("python/kernel_cache_exclusive/inferred_attributes.py");

    assertThat(run(mount(newVolume()), script)).isEqualTo("True");
  }

  @Test
  void aFileKeepsItsOtherLinkIfTheRemovingProcessRunsLate() throws Exception {
    String script = Python.file("python/kernel_cache_exclusive/late_removal.py");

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
    String script = Python.file("python/kernel_cache_exclusive/direct_write_time.py");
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
    String script = Python.file("python/kernel_cache_exclusive/growing_copy.py");

    assertThat(run(mounted, script)).isEqualTo("1048576");
    assertThat(mounted.channel().mutations())
        .isNotEmpty()
        .noneMatch(each -> each.getOperationsList().stream().anyMatch(Operation::hasCopyRange));
  }
}

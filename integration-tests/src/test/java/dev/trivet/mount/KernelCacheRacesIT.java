package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.Python;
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
  private static final String HELPERS = Python.file("python/kernel_cache_races/helpers.py");

  private List<Mounted> mounts = List.of();

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void aRenameAListingAndALockLeaveNoCachedNameThatContradictsThem(Sharing mode) throws Exception {
    String fill = Python.file("python/kernel_cache_races/fill_for_contradictions.py");
    mounts = mountFilled(mode, fill, RequestObserver.NONE);
    String script = Python.file("python/kernel_cache_races/contradictions.py");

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
    String script = Python.file("python/kernel_cache_races/publish_directory.py");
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
    String fill = Python.file("python/kernel_cache_races/fill_for_renames.py");
    mounts = mountFilled(mode, fill, gate);
    String script =
        Python.set("source", source)
            + Python.set("target", target)
            + Python.set("prelude", prelude)
            + Python.file("python/kernel_cache_races/equal_renames.py");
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
    String script = Python.file("python/kernel_cache_races/renamed_file.py");

    assertThat(runOnAll(script)).isEqualTo("0");
  }

  /** The kernel does not start these calls again after ESTALE. */
  @ParameterizedTest
  @CsvSource({"SHARING_STRICT, during", "SHARING_STRICT, after", "SHARING_DELEGATED, after"})
  void aNameThatAnotherMountRenamesToCannotBeCreated(Sharing mode, String when) throws Exception {
    String fill = "for n in '01234': os.mkdir(n); open(n + '/old', 'w').close()";
    mounts = mountFilled(mode, fill, RequestObserver.NONE);
    String script =
        Python.set("when", when) + Python.file("python/kernel_cache_races/create_renamed.py");

    assertThat(runOnAll(script)).isEqualTo("EEXIST EEXIST EEXIST EEXIST EADDRINUSE");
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
    String script = Python.file("python/kernel_cache_races/extended_attributes.py");

    assertThat(runOnAll(script)).isEqualTo("['EEXIST EEXIST ok', 'ENODATA ENODATA ok']");
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void anRsyncOfManyDirectoriesMakesNoUnrelatedWriteWaitForALease(Sharing mode) throws Exception {
    String fill = Python.file("python/kernel_cache_races/fill_site.py");
    mounts = mountFilled(mode, fill, RequestObserver.NONE);
    String script = Python.file("python/kernel_cache_races/rsync.py");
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
    String fill = Python.file("python/kernel_cache_races/fill_names.py");
    String script = Python.file("python/kernel_cache_races/write_through_changed_name.py");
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
    String script = Python.file("python/kernel_cache_races/close_before_unmap.py");

    String header = hasLinux(6, 16) ? "needs_msync = False\n" : "needs_msync = True\n";
    assertThat(runOnAll(header + script)).isEqualTo("20");
  }

  @Test
  void anUnmountKeepsWhatIsMappedThroughACopyOfTheMount() throws Exception {
    String volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    Mounted mounted = mount(volume);
    String script = Python.file("python/kernel_cache_races/map_through_copy.py");
    var _ = startReady(mounted, script);

    Unmount.run(mounted.directory());

    assertThat(run(mount(volume), "print(open('file').read().count('x'))")).isEqualTo("65536");
  }

  @Test
  void aRewriteKeepsNothingOfTheOldContent() throws Exception {
    mounts =
        mountFilled(Sharing.SHARING_STRICT, "open('f', 'w').write('x' * 9)", RequestObserver.NONE);
    String variants = Python.file("python/kernel_cache_races/rewrites.py");
    assertThat(runOnAll(variants).lines())
        .containsExactly(
            " 0", " 0", "..hole 6", "a..b 4", "a.. 3", "2 1", "end 3", "yyyyyyyyy 9437184");
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void aTruncationThatHasReturnedRemovesNoLaterWriteOfAnotherMount(Sharing mode) throws Exception {
    mounts = mountFilled(mode, "open('log', 'w').close()", RequestObserver.NONE);
    String script = Python.file("python/kernel_cache_races/truncate_and_append.py");

    assertThat(runOnAll(script)).isEqualTo("{'ba'}");
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void readersSeldomFindAFileEmptyThatIsWrittenAtOnce(Sharing mode) throws Exception {
    mounts =
        mountFilled(mode, "os.mkdir('d'); open('d/old', 'w').write('0')", RequestObserver.NONE);
    String script = Python.file("python/kernel_cache_races/read_rewritten.py");

    // The wait for a new file is limited, so a busy machine can miss some of the 40.
    assertThat(Integer.parseInt(runOnAll(script))).isLessThan(10);
  }

  private String runOnAll(String script) throws Exception {
    return run(mounts.getFirst(), pathsOf(mounts) + HELPERS + script);
  }
}

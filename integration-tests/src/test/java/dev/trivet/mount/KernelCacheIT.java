package dev.trivet.mount;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.local.Python;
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
  private static final String REPEAT = Python.file("python/kernel_cache/repeat.py");

  private final RequestCounts requests = new RequestCounts();
  private List<Mounted> mounts = List.of();

  @ParameterizedTest
  @CsvSource({"SHARING_STRICT, 6.1", "SHARING_DELEGATED, ''"})
  void aMissingNameReachesEachMountAtMostOnceASecondUntilItIsCreated(Sharing mode, String linux)
      throws Exception {
    mounts = mountThrice(node.newSharedVolume(mode), linux, requests);
    String script = Python.file("python/kernel_cache/missing_name.py");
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
    String script = Python.file("python/kernel_cache/take_turns.py");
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
    String script = Python.file("python/kernel_cache/lost_race.py");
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
    String script = Python.file("python/kernel_cache/lookup_attributes.py");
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
    String script = Python.file("python/kernel_cache/frequent_listing.py");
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
    String script = Python.file("python/kernel_cache/listing_while_removing.py");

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
    String script = Python.file("python/kernel_cache/nested_mounts.py");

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

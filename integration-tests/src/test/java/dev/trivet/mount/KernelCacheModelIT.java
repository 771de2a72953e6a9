package dev.trivet.mount;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.local.Python;
import dev.trivet.mount.kernel.FuseReplies;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.Sharing;
import dev.trivet.testing.Seeds;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Random changes through three kernel mounts. After each, every mount must show the model's names,
 * attributes and listing. Other threads keep the kernels' caches full, and responses on their way.
 */
@Tag("system")
final class KernelCacheModelIT extends KernelMounts {
  private static final String PROGRAM = Python.file("python/kernel_cache_model/random_changes.py");

  @ParameterizedTest
  @CsvSource({"SHARING_STRICT, 6.1", "SHARING_DELEGATED, ''"})
  void everyMountShowsEachChangeOnceItsCallHasReturned(Sharing mode, String linux)
      throws Exception {
    List<Mounted> mounts = mountThrice(node.newSharedVolume(mode), linux, RequestObserver.NONE);

    assertThat(runProgram(mounts, Seeds.first())).as("seed %d", Seeds.first()).isEqualTo("agrees");
    assertThat(mounts).anyMatch(each -> each.delayedChanges() > 0);
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_UNSPECIFIED", "SHARING_STRICT", "SHARING_DELEGATED"})
  void contentAndLinkCountsEqualThoseOfALocalDirectory(Sharing mode) throws Exception {
    List<Mounted> mounts =
        mode == Sharing.SHARING_UNSPECIFIED
            ? List.of(mount(node.newVolume(0, Durability.DURABILITY_FSYNC)))
            : mountThrice(node.newSharedVolume(mode), "", RequestObserver.NONE);
    String settings =
        "seed, steps, local = %d, 150, '%s'\n"
            .formatted(Seeds.first(), Files.createDirectory(folder.resolve("local")));
    String program = Python.file("posix/compare.py");

    assertThat(run(mounts.getFirst(), pathsOf(mounts) + settings + program))
        .as("seed %d", Seeds.first())
        .isEqualTo("agrees");
  }

  @Test
  void aMissingNameThatIsCachedWithoutALeaseIsFound() throws Exception {
    RequestObserver bug =
        new RequestObserver() {
          @Override
          public void responding(Request request, int errno) {
            if (request.opcode() == Opcode.LOOKUP && errno == 0 && request.replyLong(0) == 0) {
              FuseReplies.noEntry(request.reply(), 3600);
            }
          }
        };

    assertThat(runWith(bug)).startsWith("outdated name");
  }

  @Test
  void aListingThatIsCachedUnnoticedIsFound() throws Exception {
    RequestObserver bug =
        new RequestObserver() {
          @Override
          public void responding(Request request, int errno) {
            if (request.opcode() == Opcode.OPENDIR && errno == 0) {
              long handle = request.replyLong(0);
              int options = FuseReplies.FOPEN_CACHE_DIR | FuseReplies.FOPEN_KEEP_CACHE;
              FuseReplies.opened(request.reply(), handle, options);
            }
          }
        };

    assertThat(runWith(bug)).startsWith("outdated listing");
  }

  private String runWith(RequestObserver bug) throws Exception {
    return runProgram(mountThrice(node.newSharedVolume(0), "", bug), 1);
  }

  private String runProgram(List<Mounted> mounts, long seed) throws Exception {
    String header =
        mounts.stream()
            .map(each -> "'" + each.directory() + "'")
            .collect(joining(", ", "seed = " + seed + "\nmounts = [", "]\n"));
    return run(mounts.getFirst(), header + PROGRAM);
  }
}

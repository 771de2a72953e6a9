package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Resources;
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
  private static final String PROGRAM =
      """
      import random
      random.seed(seed)
      NAMES, DIRECTORIES, STEPS = 'abc', ['0', '1'], 20

      def look(path):
          try:
              found = os.stat(path)
              return found.st_mode & 0o777, found.st_size
          except FileNotFoundError:
              return None

      def watch(mount):
          while True:
              for directory in DIRECTORIES:
                  for name in NAMES: look(f'{mount}/{directory}/{name}')
              time.sleep(0.02)

      def require(what, seen, expected):
          if seen != expected:
              print(f'outdated {what}: {seen} instead of {expected}')
              os._exit(0)

      def check(directory, model, held):
          for mount in mounts:
              path = f'{mount}/{directory}'
              if mount in held:
                  require('listing', os.listdir(held[mount]), sorted(model))
                  os.close(held.pop(mount))
              for name in NAMES:
                  seen = look(f'{path}/{name}')
                  require('name', seen is None, name not in model)
                  require('attributes', seen, model.get(name))
              for _ in range(3):
                  require('listing', os.listdir(path), sorted(model))
              if random.random() < 0.5:
                  held[mount] = os.open(path, os.O_RDONLY)
                  os.listdir(held[mount])

      def change(path, model):
          name, other = random.sample(NAMES, 2)
          file, choice = f'{path}/{name}', random.randrange(5)
          if name not in model or choice == 0:
              mode, size = model.get(name, (0o644, 0))
              with open(file, 'a') as opened: opened.write('x')
              model[name] = mode, size + 1
          elif choice < 3:
              model[name] = 0o600 + random.randrange(64), model[name][1]
              os.chmod(file, model[name][0])
          elif choice == 3:
              os.rename(file, f'{path}/{other}')
              model[other] = model.pop(name)
          else:
              os.unlink(file)
              del model[name]
          # Like rsync, this restores the time by which the kernel would notice a changed listing.
          os.utime(path, (0, 0))

      os.umask(0o022)
      for directory in DIRECTORIES: os.mkdir(directory)
      for mount in mounts: threading.Thread(target=watch, args=(mount,), daemon=True).start()
      for directory in DIRECTORIES:
          model, held = {}, {}
          check(directory, model, held)
          for _ in range(STEPS):
              change(f'{random.choice(mounts)}/{directory}', model)
              check(directory, model, held)
      print('agrees')
      os._exit(0)
      """;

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
    String program = Resources.toString(Resources.getResource("posix/compare.py"), UTF_8);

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

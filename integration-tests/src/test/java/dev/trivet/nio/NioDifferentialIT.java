package dev.trivet.nio;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.log.Sharing;
import dev.trivet.testing.Seeds;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The provider against the JDK's own for Linux: equal results, and equal exception types. */
@EnabledOnOs(OS.LINUX)
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class NioDifferentialIT {
  private static final int PROGRAMS = Math.max(10, Integer.getInteger("trivet.programs", 100) / 20);
  private static final int STEPS = 300;

  @TempDir static Path directory;
  private static TestNode node;

  @BeforeAll
  static void start() {
    node = new TestNode(directory);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void randomCallsBehaveAsOnALocalDisk(@TempDir Path local) throws IOException {
    String volume = node.newVolume();
    try (FileSystem files = node.open(volume)) {
      assertThat(compare(local, files, files, PROGRAMS)).as("calls that never succeeded").isEmpty();
    }

    try (FileSystem reopened = node.open(volume)) {
      assertThat(FileProgram.tree(reopened.getPath("/"))).isEqualTo(FileProgram.tree(local));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARING_STRICT", "SHARING_DELEGATED"})
  void theyDoSoBesideAnotherMount(Sharing sharing, @TempDir Path local) throws IOException {
    String volume = node.newSharedVolume(sharing);
    try (FileSystem files = node.open(volume);
        FileSystem other = node.open(volume)) {
      var _ = compare(local, files, other, PROGRAMS / 5);
    }
  }

  /** Returns the calls that never succeeded. */
  private static Set<String> compare(
      Path local, FileSystem files, FileSystem observer, int programs) throws IOException {
    Set<String> all = new TreeSet<>();
    Set<String> succeeded = new TreeSet<>();
    List<String> differences = new ArrayList<>();
    for (long seed : Seeds.takeWithFixed(programs)) {
      String name = "seed-" + seed;
      try (FileProgram theirs = new FileProgram(seed, Files.createDirectory(local.resolve(name)));
          FileProgram ours = new FileProgram(seed, Files.createDirectory(files.getPath(name)))) {
        all.addAll(ours.callNames());
        for (int step = 0; step < STEPS; step++) {
          FileProgram.Step expected = theirs.step();
          FileProgram.Step actual = ours.step();
          if (!actual.equals(expected)) {
            differences.add(
                "%s, step %d: %s, but %s%n".formatted(name, step, expected, actual.outcome()));
            break;
          }
          if (!actual.hasFailed()) {
            succeeded.add(actual.call());
          }
        }
      }
    }
    assertThat(differences).isEmpty();
    assertThat(FileProgram.tree(observer.getPath("/"))).isEqualTo(FileProgram.tree(local));
    all.removeAll(succeeded);
    return all;
  }

  @Test
  void pathsAndGlobsHaveTheSyntaxOfLinux() throws IOException {
    Random random = new Random(Seeds.first());
    List<String> parts = List.of("/", "/", "a", "b", ".", "..", "a/", "../");
    List<String> globParts =
        List.of(
            "*", "**", "?", "a", "/", ".", "[a-c]", "[!a]", "[.-]", "{a,b*}", "{", "}", ",", "\\*");
    try (FileSystem files = node.open(node.newVolume())) {
      for (int i = 0; i < 300 * PROGRAMS; i++) {
        List<String> texts =
            List.of(text(random, parts), text(random, parts), text(random, globParts));

        assertThat(syntax(files, texts))
            .as("%s", texts)
            .isEqualTo(syntax(FileSystems.getDefault(), texts));
      }
    }
  }

  private static String text(Random random, List<String> parts) {
    return random
        .ints(random.nextInt(6), 0, parts.size())
        .mapToObj(parts::get)
        .collect(Collectors.joining());
  }

  private static List<String> syntax(FileSystem files, List<String> texts) {
    Path one = files.getPath(texts.get(0));
    Path other = files.getPath(texts.get(1));
    List<Supplier<@Nullable Object>> calls =
        List.of(
            one::getParent,
            one::getRoot,
            one::getFileName,
            one::getNameCount,
            one::normalize,
            () -> one.subpath(1, 3),
            () -> one.resolve(other),
            () -> one.resolveSibling(other),
            () -> one.relativize(other),
            () -> one.startsWith(other),
            () -> one.endsWith(other),
            () -> Integer.signum(one.compareTo(other)),
            () -> files.getPath(texts.get(0), texts.get(1)),
            () -> files.getPathMatcher("glob:" + texts.get(2)).matches(one));
    List<String> results = new ArrayList<>();
    for (Supplier<@Nullable Object> call : calls) {
      try {
        results.add(String.valueOf(call.get()));
      } catch (IllegalArgumentException e) {
        results.add(e.getClass().getName());
      }
    }
    return results;
  }
}

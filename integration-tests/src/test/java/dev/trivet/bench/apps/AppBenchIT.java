package dev.trivet.bench.apps;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.MountProcess;
import dev.trivet.proto.cli.AppBenchRow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the benchmark of applications with Debian's DokuWiki, WordPress, MariaDB and Git. */
@Tag("exclusive")
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class AppBenchIT {
  private static final String DAMAGING_PLUGIN =
      """
      <?php
      add_filter('the_content', fn($text) => str_replace('text of post', 'old text', $text));
      add_filter('wp_generate_attachment_metadata', function ($metadata) {
          file_put_contents(WP_CONTENT_DIR . '/uploads/' . $metadata['file'], 'x', FILE_APPEND);
          return $metadata;
      });
      add_filter('upgrader_post_install', fn() => unlink(WP_PLUGIN_DIR . '/akismet/readme.txt'));
      """;

  @TempDir private Path directory;

  @BeforeEach
  void requirePrograms() throws IOException {
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    var _ = ForeignProgram.PHP_CGI.require();
    var _ = ForeignProgram.MARIADBD.require();
    var _ = ForeignProgram.GIT.require();
  }

  @Test
  void everyRowDetectsAWrongResponse() throws Exception {
    Map<String, AppBenchRow> rows = new LinkedHashMap<>();
    List<ProcessHandle> childrenBefore = ProcessHandle.current().descendants().toList();

    // The warm-up runs every row on the intact files, and would report a wrong response.
    run(row -> {
      if (rows.isEmpty()) {
        assertThat(phpNetworks()).isNotEmpty().doesNotContain(network(ProcessHandle.current()));
        damageEveryProgram();
      }
      rows.put(row.getRow(), row);
    });

    assertThat(rows).hasSize(10);
    AppBenchRow intact = requireNonNull(rows.get("wiki-idle-view"));
    assertThat(intact.getWrongResponses()).isZero();
    assertThat(intact.getValue()).isPositive();
    Map.of(
            "wiki-idle-edit", "This is revision",
            "wiki-view", "This is revision 0 of page",
            "wiki-first-visit", "This is revision 0 of page",
            "wiki-edit", "This is revision",
            "wiki-mixed", "This is revision",
            "git-push", "pushed ",
            "wordpress-page", "This is the text of post",
            "wordpress-upload", "is damaged or incomplete",
            "wordpress-plugin", "in [readme.txt]")
        .forEach((name, problem) -> {
          AppBenchRow row = requireNonNull(rows.get(name));
          assertThat(row.getFirstProblem()).as(name).contains(problem);
          assertThat(row.getValue()).as(name).isZero();
        });
    assertThat(directory).isEmptyDirectory();
    assertThat(ProcessHandle.current().descendants()).isSubsetOf(childrenBefore);
  }

  @Test
  void theComparisonReportsTheCostsOfThreeMountsAndADatabaseVolume() throws Exception {
    // A launcher with libraries next to it builds nothing.
    String output =
        Shell.run(
            directory,
            """
            mkdir chaos-tests
            cp "$CHECKOUT"/trivet . && cp "$CHECKOUT"/chaos-tests/compare-* chaos-tests
            ln -s "$CHECKOUT"/deploy deploy && ln -s '%s' lib
            chaos-tests/compare-gluster --apps --systems delegated --rows wordpress --seconds 1 --warm-up 0 run
            """
                .formatted(System.getProperty("trivet.libraries")));

    for (String cost : List.of("Raft entries", "FUSE requests", "CPU ms of the mounts")) {
      assertThat(output)
          .containsPattern("`wordpress-upload`, " + cost + " \\| each \\| [0.]*[1-9]");
    }
    assertThat(output).contains("| `wordpress-plugin`, wrong | responses | 0 |");
    assertThat(directory.resolve("run/delegated-database-mount.log")).exists();
    assertThat(directory.resolve("run/data")).doesNotExist();
  }

  private void run(Consumer<AppBenchRow> report) throws InterruptedException {
    Duration brief = Duration.ofMillis(200);
    AppBench.run(
        new AppLoad(List.of(directory), directory, List.of(), brief, brief, 3, false),
        new CostMeter(List.of(), List.of(), List.of()),
        report);
  }

  private static List<Path> phpNetworks() {
    return ProcessHandle.current()
        .descendants()
        .filter(process -> process.info().command().orElse("").contains("php-cgi"))
        .map(AppBenchIT::network)
        .toList();
  }

  private static Path network(ProcessHandle process) {
    try {
      return Files.readSymbolicLink(Path.of("/proc", Long.toString(process.pid()), "ns/net"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Each program still reports success afterwards, but serves or stores other content. */
  private void damageEveryProgram() {
    try (Stream<Path> workspaces = Files.list(directory)) {
      Path root =
          workspaces.filter(each -> Files.exists(each.resolve("wiki"))).findAny().orElseThrow();
      Files.writeString(
          root.resolve("wiki/conf/local.protected.php"),
          "<?php ob_start(fn($page) => str_replace('is revision', 'was revision', $page));");
      Path hook = root.resolve("git/hooks/post-receive");
      Files.writeString(hook, "#!/bin/sh\ngit update-ref -d refs/heads/main\n");
      assertThat(hook.toFile().setExecutable(true)).isTrue();
      Files.writeString(
          root.resolve("wordpress/wp-content/mu-plugins/damage.php"), DAMAGING_PLUGIN);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.bench.apps.AppBench;
import dev.trivet.bench.apps.AppLoad;
import dev.trivet.bench.apps.CostMeter;
import dev.trivet.proto.cli.AppBenchRow;
import dev.trivet.proto.log.Sharing;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What DokuWiki asks of three mounts that take turns. Each mount refreshes its kernel's cache once
 * a second, so the counts hold only under load.
 */
@Tag("long")
@Tag("exclusive")
final class WikiRequestsIT extends KernelMounts {
  private static final Duration DURATION = Duration.ofSeconds(8);

  private record Costs(double operations, Map<Integer, Long> requests, long delayedChanges) {
    double requestsEach() {
      return requests.values().stream().mapToLong(Long::longValue).sum() / operations;
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "6.1"})
  void aViewTakesFewerThanAHundredRequestsAndMostEditsWaitForNoLease(String linux)
      throws Exception {
    assumeTrue(
        Files.exists(Path.of("/usr/share/dokuwiki")) && Files.exists(Path.of("/usr/bin/php-cgi")),
        "apt-get install dokuwiki php-cgi");
    RequestCounts requests = new RequestCounts();
    List<Mounted> mounts =
        mountThrice(node.newSharedVolume(Sharing.SHARING_DELEGATED), linux, requests);
    List<Path> directories = mounts.stream().map(Mounted::directory).toList();
    List<String> rows = List.of("wiki-view", "wiki-edit");
    Map<String, Costs> costs = new HashMap<>();

    AppBench.run(
        new AppLoad(directories, folder, rows, DURATION, DURATION, 6, true),
        new CostMeter(List.of(), List.of(), List.of()),
        row -> costs.put(row.getRow(), costsOf(row, requests, mounts)));

    Costs views = Objects.requireNonNull(costs.get("wiki-view"));
    Costs edits = Objects.requireNonNull(costs.get("wiki-edit"));
    assertThat(views.requestsEach()).as("%s", views).isBetween(1.0, 99.9);
    assertThat((double) edits.delayedChanges() - views.delayedChanges())
        .as("%s after %s", edits, views)
        .isLessThan(edits.operations() / 2);
  }

  private static Costs costsOf(AppBenchRow row, RequestCounts requests, List<Mounted> mounts) {
    assertThat(row.getWrongResponses()).as(row.getFirstProblem()).isZero();
    Costs costs =
        new Costs(
            row.getValue() * DURATION.toSeconds(),
            requests.since(System.nanoTime() - DURATION.toNanos()),
            mounts.stream().mapToLong(Mounted::delayedChanges).sum());
    System.out.printf("%s: %.0f requests each; %s%n", row.getRow(), costs.requestsEach(), costs);
    return costs;
  }
}

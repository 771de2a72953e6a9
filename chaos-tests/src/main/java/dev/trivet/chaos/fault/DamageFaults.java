package dev.trivet.chaos.fault;

import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.proto.etcd.StatusResponse;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Faults that corrupt a node's disk while the node is down. The node must detect it, and either
 * stop or repair itself, while the others serve.
 */
final class DamageFaults {
  /** A copy counts as old once it is this many entries behind. */
  private static final long OLD_ENTRIES = 100;

  static final String LOG = "raft/*/current/log_*";
  private static final String OPEN_LOG = "raft/*/current/log_inprogress_*";
  private static final Duration COME_BACK = Duration.ofSeconds(25);
  static final Pattern COMPLAINT =
      Pattern.compile("(?i)corrupt|damaged|checksum|half written|DATA_");

  private DamageFaults() {}

  static List<FaultKind> kinds() {
    return Stream.of(
            flip("flip-log", LOG, true),
            flip("flip-vote", "raft/*/current/raft-meta", true),
            flip("flip-table", "store/**.sst", true),
            flip("flip-extent", "extents/**", false),
            flip("flip-snapshot", "raft/*/sm/checkpoint*/**", true),
            flip("flip-identity", "identity", true),
            BlankSectors.ofLog(),
            BlankSectors.ofJournal(),
            FaultKind.of(
                "torn-tail", "the log ends in an entry that is half written", DamageFaults::tear),
            FaultKind.of(
                    "old-copy",
                    "a node's data directory is replaced by an older copy, and another node is down",
                    DamageFaults::restoreOld)
                .lasting(Duration.ofSeconds(6))
                .onlyWhenNamed())
        .map(FaultKind::ofTrivet)
        .toList();
  }

  /**
   * @param isReplaced whether the node rejoins afterwards with an empty directory; undetected
   *     damage would otherwise affect later faults
   */
  private static FaultKind flip(String name, String files, boolean isReplaced) {
    return FaultKind.of(
        name,
        "one bit of " + files + " is another",
        scene -> {
          LocalNode victim = scene.any().local();
          if (!isThere(victim.directory(), files)) {
            // A node makes its first snapshot after some thousand entries.
            Burst.until(scene, victim, () -> isThere(victim.directory(), files));
          }
          victim.kill();
          Optional<Path> file = chosen(scene, victim, files);
          if (file.isEmpty()) {
            return InjectedFault.on(
                List.of(victim),
                () -> new Evidence(false, "there is no file " + files + " yet"),
                victim::start);
          }
          Damage.Flipped flipped = Damage.flip(file.get(), scene.random());
          long begin = victim.logBytes();
          victim.start();
          boolean isBack = comesBack(victim);
          return InjectedFault.on(
              List.of(victim),
              () ->
                  new Evidence(
                      flipped.isOnDisk(),
                      "%s byte %d: %02x -> %02x; node %s; %s"
                          .formatted(
                              victim.directory().relativize(file.get()),
                              flipped.at(),
                              flipped.before(),
                              flipped.after(),
                              isBack ? "serves" : victim.isRunning() ? "does not serve" : "refuses",
                              Traces.first(victim, begin, COMPLAINT))),
              () -> {
                if (isReplaced) {
                  Members.readmit(scene, victim);
                }
              });
        });
  }

  /** Waits until it serves or has ended. */
  static boolean comesBack(LocalNode node) throws InterruptedException {
    var _ = Waiting.comes(COME_BACK, () -> node.isReady() || !node.isRunning());
    return node.isReady();
  }

  /** The node is running, and may delete a file while it is examined. */
  private static boolean isThere(Path directory, String files) {
    try {
      return !matching(directory, files).isEmpty();
    } catch (IOException | UncheckedIOException _) {
      return false;
    }
  }

  private static Optional<Path> chosen(FaultContext scene, LocalNode node, String files)
      throws IOException {
    List<Path> found = matching(node.directory(), files);
    return found.isEmpty() ? Optional.empty() : Optional.of(scene.pick(found));
  }

  static List<Path> matching(Path directory, String files) throws IOException {
    PathMatcher matcher = FileSystems.getDefault().getPathMatcher("glob:" + files);
    try (var all = Files.walk(directory)) {
      List<Path> found = new ArrayList<>();
      for (Path file : all.filter(Files::isRegularFile).sorted().toList()) {
        if (matcher.matches(directory.relativize(file)) && Files.size(file) > 0) {
          found.add(file);
        }
      }
      return found;
    }
  }

  private static InjectedFault tear(FaultContext scene) throws IOException, InterruptedException {
    LocalNode victim = scene.any().local();
    victim.kill();
    List<Path> open = matching(victim.directory(), OPEN_LOG);
    long begin = victim.logBytes();
    long at = open.isEmpty() ? -1 : Damage.appendTorn(open.getLast(), scene.random());
    victim.start();
    boolean isBack = comesBack(victim);
    return InjectedFault.on(
        List.of(victim),
        () -> {
          String said = Traces.first(victim, begin, COMPLAINT);
          return new Evidence(
              at >= 0 && !said.isEmpty(),
              "torn entry at byte %d; node %s; %s"
                  .formatted(at, isBack ? "serves" : "does not serve", said));
        },
        () -> {});
  }

  /** Runs only when named, because a copy that is only seconds old may go undetected. */
  private static InjectedFault restoreOld(FaultContext scene)
      throws IOException, InterruptedException {
    LocalNode victim = scene.follower().local();
    LocalNode other = scene.others(victim).getFirst().local();
    Path copy = victim.directory().resolveSibling(victim.name() + ".copy");
    victim.kill();
    Damage.copy(victim.directory(), copy);
    victim.start();
    var _ = comesBack(victim);
    long copied = applied(victim);
    // A copy is only old once the cluster has made progress.
    var _ = Waiting.comes(COME_BACK, () -> applied(victim) > copied + OLD_ENTRIES);
    victim.kill();
    other.kill();
    victim.wipe();
    Damage.copy(copy, victim.directory());
    Directories.deleteTree(copy);
    victim.start();
    boolean isBack = comesBack(victim);
    return InjectedFault.on(
        List.of(victim, other),
        () ->
            new Evidence(true, "old copy in place; node " + (isBack ? "serves" : "does not serve")),
        () -> {
          other.start();
          Members.readmit(scene, victim);
        });
  }

  /** The last entry that a node reports as applied; 0 if it does not respond. */
  static long applied(LocalNode node) {
    return FaultContext.status(node).map(StatusResponse::getRaftAppliedIndex).orElse(0L);
  }
}

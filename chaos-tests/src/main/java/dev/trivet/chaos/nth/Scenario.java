package dev.trivet.chaos.nth;

import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.client.Cluster;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Work of a node that can be done again and again. */
enum Scenario {
  /** A node starts on a directory with data: tables, a snapshot, a log, extents. */
  START("start", 1, 100) {
    @Override
    void prepare(ScenarioNodes crowd) throws IOException, InterruptedException {
      try (TrivetClient client = crowd.client()) {
        crowd.written().makeBucket(client);
        var _ = crowd.written().put(client, 130);
        var _ = crowd.written().putBlob(client, 200_000);
        var _ = crowd.written().putBlob(client, 5_000);
      }
    }

    @Override
    void rewind(ScenarioNodes crowd) throws IOException, InterruptedException {
      if (crowd.victim().isRunning()) {
        crowd.victim().kill();
      }
    }

    @Override
    Work work(ScenarioNodes crowd) throws IOException, InterruptedException {
      crowd.victim().start();
      return new Work(Written.Told.NOTHING, arrives(crowd));
    }
  },

  /** Keys and a blob are written. */
  WRITE("write", 1, 1_000_000) {
    @Override
    void prepare(ScenarioNodes crowd) throws IOException, InterruptedException {
      START.prepare(crowd);
    }

    @Override
    Work work(ScenarioNodes crowd) throws IOException, InterruptedException {
      try (TrivetClient client = ScenarioNodes.hastyClient(crowd.nodes())) {
        Written.Told told = crowd.written().put(client, 4);
        told = told.and(crowd.written().putBlob(client, 600_000));
        told = told.and(crowd.written().put(client, 2));
        return new Work(told, told.failed() == 0);
      }
    }
  },

  /** A mount's fsyncs open a journal, which the node replays after the mount is killed. */
  JOURNAL("journal", 1, 1_000_000) {
    @Override
    void prepare(ScenarioNodes crowd) throws IOException, InterruptedException {
      START.prepare(crowd);
      var _ = crowd.files();
    }

    @Override
    Work work(ScenarioNodes crowd) throws IOException, InterruptedException {
      return crowd.files().writeAndReplay();
    }
  },

  /** The state's tables are written into a snapshot, and the log before it goes. */
  SNAPSHOT("snapshot", 1, 40) {
    @Override
    void prepare(ScenarioNodes crowd) throws IOException, InterruptedException {
      START.prepare(crowd);
    }

    @Override
    void rewind(ScenarioNodes crowd) throws IOException, InterruptedException {
      super.rewind(crowd);
      long last = newestSnapshot(crowd.victim());
      try (TrivetClient client = crowd.client()) {
        for (long i = crowd.index() - last; i < entriesPerSnapshot() - 3; i++) {
          var _ = crowd.written().put(client);
        }
      }
    }

    @Override
    Work work(ScenarioNodes crowd) throws IOException, InterruptedException {
      long before = newestSnapshot(crowd.victim());
      Written.Told told = Written.Told.NOTHING;
      try (TrivetClient client = ScenarioNodes.hastyClient(crowd.nodes())) {
        for (int i = 0; i < 10 && told.failed() == 0 && isOld(crowd, before); i++) {
          told = told.and(crowd.written().put(client));
          var _ = Waiting.comes(Duration.ofMillis(200), () -> !isOld(crowd, before));
        }
      }
      return new Work(told, !isOld(crowd, before));
    }

    private static boolean isOld(ScenarioNodes crowd, long before) {
      return newestSnapshot(crowd.victim()) == before;
    }
  },

  /** A node without data joins and gets a snapshot, because the start of the log was purged. */
  INSTALLATION("installation", 3, 60) {
    @Override
    void prepare(ScenarioNodes crowd) throws IOException, InterruptedException {
      START.prepare(crowd);
    }

    @Override
    void rewind(ScenarioNodes crowd) throws IOException, InterruptedException {
      LocalNode victim = crowd.victim();
      if (victim.isRunning()) {
        victim.kill();
      }
      victim.wipe();
      victim.start();
      require(
          Waiting.comes(ScenarioNodes.SERVE_LIMIT, () -> crowd.role().equals(WAITING)),
          victim.name() + " is not waiting to join");
    }

    @Override
    Work work(ScenarioNodes crowd) throws IOException, InterruptedException {
      return new Work(Written.Told.NOTHING, arrives(crowd));
    }

    @Override
    boolean isWhole(ScenarioNodes crowd) {
      return crowd.role().equals("VOTER");
    }

    @Override
    void help(ScenarioNodes crowd) {
      switch (crowd.role()) {
        case WAITING -> change(crowd, cluster -> cluster.add(crowd.victim().name()));
        case "LEARNER" -> change(crowd, cluster -> cluster.promote(crowd.victim().name()));
        default -> {}
      }
    }
  },

  /** A copy of an extent is gone from a node's disk, and comes back from another node. */
  REPAIR("repair", 3, 1_000_000) {
    @Override
    void prepare(ScenarioNodes crowd) throws IOException, InterruptedException {
      try (TrivetClient client = crowd.client()) {
        crowd.written().makeBucket(client);
        var _ = crowd.written().put(client, 5);
        var _ = crowd.written().putBlob(client, 600_000);
      }
    }

    @Override
    void rewind(ScenarioNodes crowd) throws IOException, InterruptedException {
      super.rewind(crowd);
      LocalNode victim = crowd.victim();
      require(
          Waiting.comes(ScenarioNodes.SERVE_LIMIT, () -> extents(victim).size() == 1),
          victim.name() + " has " + extents(victim));
      Files.delete(extents(victim).getFirst());
    }

    @Override
    Work work(ScenarioNodes crowd) throws IOException, InterruptedException {
      LocalNode victim = crowd.victim();
      Written.Told told = read(crowd);
      require(
          Waiting.comes(
              REPAIR_LIMIT,
              () -> {
                boolean isOver = !victim.isRunning() || !extents(victim).isEmpty();
                if (!isOver) {
                  // A call that failed did not show that the file is gone: the next one does.
                  var _ = read(crowd);
                }
                return isOver;
              }),
          "the copy does not come back while " + victim.name() + " runs");
      return new Work(told, !extents(victim).isEmpty());
    }
  };

  private static final String WAITING = "WAITING";

  /** A copy that failed is tried again after 1 s, 2 s, 4 s, each with a round of 2 s. */
  private static final Duration REPAIR_LIMIT = Duration.ofMinutes(1);

  private static final Duration LOOK = Duration.ofMillis(50);

  private static final Pattern SNAPSHOT_NAME = Pattern.compile("checkpoint\\.\\d+_(\\d+)");

  private final String word;
  private final int size;
  private final int entriesPerSnapshot;

  Scenario(String word, int size, int entriesPerSnapshot) {
    this.word = word;
    this.size = size;
    this.entriesPerSnapshot = entriesPerSnapshot;
  }

  /** Its name on the command line. */
  String word() {
    return word;
  }

  int size() {
    return size;
  }

  int entriesPerSnapshot() {
    return entriesPerSnapshot;
  }

  /** Once, when all nodes serve: writes what is to be there before. */
  abstract void prepare(ScenarioNodes crowd) throws IOException, InterruptedException;

  /** Before each time: without a failure, up to where the work begins. */
  void rewind(ScenarioNodes crowd) throws IOException, InterruptedException {
    require(
        Waiting.comes(
            ScenarioNodes.SERVE_LIMIT, () -> crowd.nodes().stream().allMatch(LocalNode::isReady)),
        "not all nodes serve before the work");
  }

  /**
   * The result of the work.
   *
   * @param told the responses that clients got
   * @param isDone whether this node completed it; otherwise it says nothing about later calls
   */
  record Work(Written.Told told, boolean isDone) {}

  /**
   * The work, during which a call may fail; ends when it is done, or was given up.
   *
   * @throws IllegalStateException when the node neither ended nor did it
   */
  abstract Work work(ScenarioNodes crowd) throws IOException, InterruptedException;

  /**
   * Waits until the victim serves and has recovered, helping it if needed. Stops if it exits.
   *
   * @return whether it has recovered
   */
  boolean arrives(ScenarioNodes crowd) throws InterruptedException {
    LocalNode victim = crowd.victim();
    var _ =
        Waiting.comes(
            ScenarioNodes.SERVE_LIMIT,
            () -> {
              boolean isBack = victim.isReady() && isWhole(crowd);
              if (victim.isRunning() && !isBack) {
                help(crowd);
              }
              return isBack || !victim.isRunning();
            });
    return victim.isRunning() && victim.isReady() && isWhole(crowd);
  }

  /** Whether a node that serves is back where it was before. */
  boolean isWhole(ScenarioNodes crowd) {
    return true;
  }

  /** What an operator does for a running node that does not recover by itself. */
  void help(ScenarioNodes crowd) {}

  static Optional<Scenario> named(String word) {
    return List.of(values()).stream().filter(one -> one.word.equals(word)).findFirst();
  }

  private static void require(boolean isSo, String otherwise) {
    if (!isSo) {
      throw new IllegalStateException(otherwise);
    }
  }

  /** Reads the last blob at the victim. */
  private static Written.Told read(ScenarioNodes crowd) {
    try (TrivetClient client = ScenarioNodes.hastyClient(List.of(crowd.victim()))) {
      crowd.written().readLastBlob(client);
      return Written.Told.NOTHING;
    } catch (TrivetException e) {
      return Written.Told.failure(e);
    }
  }

  /**
   * Sends a request to the other nodes, which wait for the victim. Gives up if the victim exits.
   */
  private static void change(ScenarioNodes crowd, Consumer<Cluster> request) {
    LocalNode victim = crowd.victim();
    List<LocalNode> others = crowd.nodes().stream().filter(node -> !node.equals(victim)).toList();
    try (TrivetClient client = ScenarioNodes.client(others)) {
      Thread asking = Thread.startVirtualThread(() -> ask(client.cluster(), request));
      boolean hasResponse = false;
      while (victim.isRunning() && !hasResponse) {
        hasResponse = asking.join(LOOK);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private static void ask(Cluster cluster, Consumer<Cluster> request) {
    try {
      request.accept(cluster);
    } catch (TrivetException _) {
      // The caller checks the result.
    }
  }

  /** The index of the newest snapshot; 0 while there is none. */
  private static long newestSnapshot(LocalNode node) {
    try (var all = Files.walk(node.directory().resolve("raft"))) {
      return all.map(path -> SNAPSHOT_NAME.matcher(String.valueOf(path.getFileName())))
          .filter(Matcher::matches)
          .mapToLong(name -> Long.parseLong(name.group(1)))
          .max()
          .orElse(0);
    } catch (IOException | UncheckedIOException _) {
      // A directory is being renamed.
      return 0;
    }
  }

  /** The files of complete extents. */
  private static List<Path> extents(LocalNode node) {
    try (var all = Files.walk(node.directory().resolve("extents"))) {
      return all.filter(path -> path.toString().endsWith(".extent"))
          .sorted(Comparator.naturalOrder())
          .toList();
    } catch (IOException | UncheckedIOException _) {
      return List.of();
    }
  }
}

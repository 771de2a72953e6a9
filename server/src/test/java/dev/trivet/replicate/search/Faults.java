package dev.trivet.replicate.search;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Injects one fault after another. Each seed has its own mix, in which some kinds are missing and
 * others frequent. Confined to one thread.
 */
final class Faults {
  private enum Kind {
    ISOLATE,
    CUT_LINK,
    HEAL,
    QUALITY,
    REPEAT,
    DELAY_FILE_CALL,
    DELAY_THREAD,
    CRASH_AT_FILE_CALL,
    CRASH,
    SHUT_DOWN,
    START
  }

  /** Some election timeouts, so that much can happen during a delay. */
  private static final int MAX_DELAY_MILLIS = (int) SearchCluster.ELECTION_MIN.toMillis() * 6;

  private final SearchCluster cluster;
  private final Random random;
  private final List<Kind> mix = new ArrayList<>();

  Faults(SearchCluster cluster, Random random) {
    this.cluster = cluster;
    this.random = random;
    for (Kind kind : Kind.values()) {
      int weight =
          switch (kind) {
            case HEAL, START -> 1 + random.nextInt(3);
            case CRASH, SHUT_DOWN, QUALITY -> random.nextInt(2);
            case ISOLATE, CUT_LINK, CRASH_AT_FILE_CALL -> random.nextInt(3);
            case REPEAT, DELAY_FILE_CALL, DELAY_THREAD -> random.nextInt(5);
          };
      mix.addAll(Collections.nCopies(weight, kind));
    }
  }

  void step() throws IOException, InterruptedException {
    FaultyNetwork network = cluster.network();
    switch (mix.get(random.nextInt(mix.size()))) {
      case ISOLATE -> isolate(victim());
      case CUT_LINK -> cutLink(victim(), victim());
      case HEAL -> heal();
      case QUALITY -> setQuality();
      case REPEAT -> several(() -> network.repeat(random));
      case DELAY_FILE_CALL -> several(() -> Interceptions.TRAPS.armFileCall(random, delay()));
      case DELAY_THREAD -> several(() -> Interceptions.TRAPS.armUnlock(random, delay()));
      case CRASH_AT_FILE_CALL ->
          Interceptions.TRAPS.armFileCall(
              random, new Traps.Crash(random.nextBoolean(), random.nextBoolean()));
      case CRASH -> cluster.node(victim()).crash(random.nextBoolean());
      case SHUT_DOWN -> cluster.node(victim()).shutDown();
      case START -> start();
    }
  }

  /** Ends the faults of the network and removes the traps. Nodes that are down stay down. */
  void calm() {
    Interceptions.TRAPS.reset(cluster.trace()::add);
    cluster.network().setQuality(FaultyNetwork.Quality.PERFECT);
    heal();
  }

  private void several(Runnable fault) {
    for (int left = 1 + random.nextInt(3); left > 0; left--) {
      fault.run();
    }
  }

  /** A leader in half of the cases. */
  private String victim() {
    List<String> names = cluster.leaders().stream().map(NodeProcess::name).toList();
    if (names.isEmpty() || random.nextBoolean()) {
      names = cluster.checker().committedVoters().members();
    }
    return names.get(random.nextInt(names.size()));
  }

  private void isolate(String name) {
    cluster.trace().add("isolate " + name);
    for (SearchNode other : cluster.nodes()) {
      cluster.network().cut(name, other.name());
      cluster.network().cut(other.name(), name);
    }
  }

  private void cutLink(String from, String to) {
    cluster.trace().add("cut the link from %s to %s".formatted(from, to));
    cluster.network().cut(from, to);
  }

  private void heal() {
    cluster.trace().add("heal the network");
    cluster.network().heal();
  }

  private void setQuality() {
    var quality =
        new FaultyNetwork.Quality(
            random.nextInt(3) * 0.01,
            random.nextInt(3) * 0.02,
            1 + random.nextInt(MAX_DELAY_MILLIS / 2));
    cluster.trace().add(quality.toString());
    cluster.network().setQuality(quality);
  }

  private Traps.Delay delay() {
    return new Traps.Delay(random.nextInt(MAX_DELAY_MILLIS));
  }

  /** A node that is no member any more comes back rarely. */
  private void start() throws IOException {
    List<String> members = cluster.checker().committedVoters().members();
    List<SearchNode> down =
        cluster.nodes().stream()
            .filter(node -> node.running() == null && !node.isRemoved())
            .filter(node -> members.contains(node.name()) || random.nextInt(4) == 0)
            .toList();
    if (!down.isEmpty()) {
      down.get(random.nextInt(down.size())).start();
    }
  }
}

package dev.trivet.replicate.search;

import dev.trivet.Ports;
import dev.trivet.peer.Member;
import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The nodes, the network and the checker of one seed. Thread-safe. */
final class SearchCluster implements AutoCloseable {
  static final Duration ELECTION_MIN = Duration.ofMillis(150);

  /** How long the threads of crashed nodes get to end. */
  private static final Duration CLEANUP = Duration.ofSeconds(10);

  private final String id;
  private final Path directory;
  private final ReplicaTimings timings;
  private final Trace trace = new Trace();
  private final SafetyChecker checker;
  private final FaultyNetwork network;
  private final List<SearchNode> nodes = new CopyOnWriteArrayList<>();
  private final Map<NodeProcess, CompletableFuture<Boolean>> closing = new ConcurrentHashMap<>();
  private final AtomicReference<@Nullable AssertionError> failure = new AtomicReference<>();
  private final AtomicInteger members = new AtomicInteger();

  SearchCluster(long seed, Path directory, int voters, ReplicaTimings timings) {
    this.id = "%016x".formatted(seed);
    this.directory = directory;
    this.timings = timings;
    List<Member> founders = Stream.generate(this::newMember).limit(voters).toList();
    this.checker =
        new SafetyChecker(founders.stream().map(Member::name).toList(), text -> fail(text, null));
    this.network = new FaultyNetwork(checker, trace);
    founders.forEach(founder -> nodes.add(new SearchNode(this, founder, founders)));
  }

  /** Every fourth seed writes the log of a cluster whose upgrade is not finalized. */
  int featureLevel() {
    return Long.parseUnsignedLong(id, 16) % 4 == 3 ? 0 : FeatureLevel.HIGHEST;
  }

  private Member newMember() {
    int number = members.incrementAndGet();
    String address = "127.0.0.1:" + Ports.free(1).getFirst();
    return new Member(
        "n" + number,
        "%016x".formatted(number),
        address,
        address,
        "127.0.0.1:1",
        Member.Role.VOTER);
  }

  /** A node that has never run, and that is no member yet. */
  SearchNode newcomer() {
    SearchNode node = new SearchNode(this, newMember(), List.of());
    nodes.add(node);
    return node;
  }

  List<SearchNode> nodes() {
    return List.copyOf(nodes);
  }

  SearchNode node(String name) {
    return nodes.stream().filter(node -> node.name().equals(name)).findFirst().orElseThrow();
  }

  List<NodeProcess> running() {
    return nodes.stream().map(SearchNode::running).filter(Objects::nonNull).toList();
  }

  /** The nodes that take themselves for the leader. */
  List<NodeProcess> leaders() {
    return running().stream().filter(node -> node.division().getInfo().isLeaderReady()).toList();
  }

  /** Keeps the first failure, which ends the seed. */
  void fail(String text, @Nullable Throwable cause) {
    trace.add("FAILURE: " + text);
    failure.compareAndSet(null, new AssertionError(text, cause));
  }

  void throwFailure() {
    AssertionError first = failure.get();
    if (first != null) {
      throw first;
    }
  }

  /** Closes a process once, on a thread of its own. The result says whether that was orderly. */
  CompletableFuture<Boolean> closeLater(NodeProcess process) {
    return closing.computeIfAbsent(
        process,
        _ ->
            CompletableFuture.supplyAsync(
                () -> {
                  try {
                    process.close();
                    return true;
                  } catch (IOException | RuntimeException _) {
                    return false;
                  }
                },
                task -> Thread.ofPlatform().name("search-close").daemon().start(task)));
  }

  String id() {
    return id;
  }

  Path directory() {
    return directory;
  }

  ReplicaTimings timings() {
    return timings;
  }

  Trace trace() {
    return trace;
  }

  SafetyChecker checker() {
    return checker;
  }

  FaultyNetwork network() {
    return network;
  }

  @Override
  public void close() throws IOException {
    for (SearchNode node : nodes) {
      node.abandon();
    }
    var _ =
        CompletableFuture.allOf(closing.values().toArray(CompletableFuture<?>[]::new))
            .completeOnTimeout(null, CLEANUP.toSeconds(), TimeUnit.SECONDS)
            .join();
    network.close();
    Interceptions.DISKS.clear();
  }
}

package dev.trivet.replicate.server;

import static org.awaitility.Awaitility.await;

import dev.trivet.Ports;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.replicate.ReplicaTimings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** Several nodes in one process, each in a directory for its name and incarnation. */
public final class Cluster implements AutoCloseable {
  public static final Duration PATIENCE = Duration.ofSeconds(60);
  public static final ReplicaTimings PACE =
      new ReplicaTimings(1_000_000, 8 << 20, Duration.ofMillis(300));

  private static final Duration ELECTION_MAX = Duration.ofMillis(900);

  final List<Member> founders = new ArrayList<>();
  public final List<Node> nodes = new ArrayList<>();
  private final Path folder;
  private final ReplicaTimings replicaTimings;
  private final Duration electionMax;
  private final UnaryOperator<PeerNetwork> between;
  private int incarnations;

  public Cluster(Path folder, ReplicaTimings replicaTimings) {
    this(folder, replicaTimings, ELECTION_MAX, network -> network);
  }

  private Cluster(
      Path folder,
      ReplicaTimings replicaTimings,
      Duration electionMax,
      UnaryOperator<PeerNetwork> between) {
    this.folder = folder;
    this.replicaTimings = replicaTimings;
    this.electionMax = electionMax;
    this.between = between;
  }

  /** Starts the initial members n0, n1, ... */
  public static Cluster of(int count, Path folder, ReplicaTimings replicaTimings)
      throws IOException {
    return of(count, folder, replicaTimings, ELECTION_MAX);
  }

  /**
   * Starts a cluster with its own election timeout.
   *
   * @param electionMax the longest that a follower waits for the leader before it starts an
   *     election
   */
  public static Cluster of(
      int count, Path folder, ReplicaTimings replicaTimings, Duration electionMax)
      throws IOException {
    return of(count, new Cluster(folder, replicaTimings, electionMax, network -> network));
  }

  /**
   * Starts a cluster on an intercepted network.
   *
   * @param between what stands between each node and its channels to the others
   */
  public static Cluster of(
      int count, Path folder, ReplicaTimings replicaTimings, UnaryOperator<PeerNetwork> between)
      throws IOException {
    return of(count, new Cluster(folder, replicaTimings, ELECTION_MAX, between));
  }

  private static Cluster of(int count, Cluster cluster) throws IOException {
    cluster.founders.addAll(cluster.members(count));
    for (Member founder : cluster.founders) {
      var _ = cluster.start(founder);
    }
    return cluster;
  }

  /** Members n0, n1, ... */
  public List<Member> members(int count) throws IOException {
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      members.add(member("n" + i));
    }
    return members;
  }

  /** A member of a new incarnation on ports that are free. */
  Member member(String name) throws IOException {
    List<Integer> ports = Ports.free(2);
    incarnations++;
    return new Member(
        name,
        "%016x".formatted(incarnations),
        "127.0.0.1:" + ports.get(0),
        "127.0.0.1:" + ports.get(1),
        "127.0.0.1:1",
        Member.Role.VOTER);
  }

  /** Starts or restarts a member in its directory. */
  public Node start(Member member) throws IOException {
    Node node =
        new Node(
            folderOf(member),
            member,
            founders.contains(member) ? founders : List.of(),
            replicaTimings,
            electionMax,
            "127.0.0.1",
            between);
    nodes.add(node);
    return node;
  }

  /** Starts a node with a new incarnation, and registers its join request at the leader. */
  public Node newcomer(String name, Node leader) throws IOException {
    Node node = start(member(name));
    leader.pendingJoins.introduced(node.self);
    return node;
  }

  public Path folderOf(Member member) {
    return folder.resolve(member.name() + "-" + member.incarnation());
  }

  public void stop(Node node) throws IOException {
    nodes.remove(node);
    node.close();
  }

  /** Waits until the running nodes agree on one of them that leads. */
  public Node leader() {
    return leaderOf(nodes);
  }

  /** Waits until some of the running nodes agree on one of them that leads. */
  public static Node leaderOf(List<Node> some) {
    await().atMost(PATIENCE).until(() -> some.stream().anyMatch(node -> isLed(some, node)));
    return some.stream().filter(node -> isLed(some, node)).findFirst().orElseThrow();
  }

  private static boolean isLed(List<Node> some, Node by) {
    return by.replica.leadership().isSelf()
        && some.stream()
            .map(node -> node.replica.leadership().leader())
            .allMatch(leader -> leader != null && leader.id() == by.self.id());
  }

  /** Waits until all running nodes have applied an entry. */
  public void awaitApplied(long index) {
    await()
        .atMost(PATIENCE)
        .until(() -> nodes.stream().allMatch(node -> node.store.applied().index() >= index));
  }

  public static Command command(int number) {
    return Command.newBuilder()
        .setCreateVolume(CreateVolume.newBuilder().setName("v" + number))
        .build();
  }

  public static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  @Override
  public void close() throws IOException {
    for (Node node : List.copyOf(nodes)) {
      stop(node);
    }
  }
}

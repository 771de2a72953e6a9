package dev.trivet.api;

import static org.awaitility.Awaitility.await;

import dev.trivet.Ports;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.peer.Member;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.ReadView;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Three nodes. Most tests of a run share them, since starting them costs seconds: each keeps to
 * keys of its own.
 */
public final class ApiCluster implements AutoCloseable {
  public static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(900);

  public final List<ApiNode> nodes = new ArrayList<>();
  private final Path folder;

  /** Three nodes of a test's own, to be broken. */
  public ApiCluster() throws IOException {
    this(List.of(TokenKind.SIMPLE, TokenKind.SIMPLE, TokenKind.SIMPLE));
  }

  /** The same, each with its kind of tokens. */
  public ApiCluster(List<TokenKind> tokens) throws IOException {
    this(tokens, FeatureLevel.HIGHEST);
  }

  /** The same, at a feature level. */
  public ApiCluster(List<TokenKind> tokens, int featureLevel) throws IOException {
    this(tokens, featureLevel, ELECTION_TIMEOUT);
  }

  private ApiCluster(List<TokenKind> tokens, int featureLevel, Duration electionTimeout)
      throws IOException {
    folder = Files.createTempDirectory("trivet-api");
    List<Integer> ports = Ports.free(3 * tokens.size());
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < tokens.size(); i++) {
      members.add(
          new Member(
              "n" + i,
              "000000000000000" + (i + 1),
              "127.0.0.1:" + ports.get(3 * i),
              "127.0.0.1:" + ports.get(3 * i + 1),
              "127.0.0.1:" + ports.get(3 * i + 2),
              Member.Role.VOTER));
    }
    for (int i = 0; i < tokens.size(); i++) {
      Member member = members.get(i);
      nodes.add(
          new ApiNode(
              folder.resolve(member.name()),
              member,
              members,
              tokens.get(i),
              featureLevel,
              electionTimeout));
    }
    leader();
  }

  /** The node that leads, once all know it. */
  public ApiNode leader() {
    await()
        .atMost(PATIENCE)
        .until(() ->
            nodes.stream().filter(ApiNode::isLeader).count() == 1
                && nodes.stream()
                        .map(node -> String.valueOf(node.replica.leadership().leader()))
                        .distinct()
                        .count()
                    == 1);
    return nodes.stream().filter(ApiNode::isLeader).findFirst().orElseThrow();
  }

  /**
   * Returns a call's result, retrying while there is no leader: a JVM pause of a second causes an
   * election, which these tests are not about. The call may be applied more than once.
   */
  public <T> T whenLed(Supplier<T> call) {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      try {
        return call.get();
      } catch (StatusRuntimeException e) {
        if (e.getStatus().getCode() != Status.Code.UNAVAILABLE || System.nanoTime() > end) {
          throw e;
        }
        var _ = leader();
      }
    }
  }

  public ApiNode follower(int which) {
    ApiNode leader = leader();
    return nodes.stream().filter(node -> node != leader).skip(which).findFirst().orElseThrow();
  }

  public void stop(ApiNode node) throws IOException {
    nodes.remove(node);
    node.close();
  }

  public Path directoryOf(ApiNode node) {
    return folder.resolve(node.self.name());
  }

  public String endpoints() {
    return nodes.stream().map(node -> node.self.clientAddress()).collect(Collectors.joining(","));
  }

  /** Runs the leader's background duties, which the nodes of these tests lack. */
  public void removeHistoryUntil(BooleanSupplier isOver, Duration limit) {
    ApiNode leader = leader();
    long term = leader.replica.leadership().term();
    try (ReadView view = leader.store.view()) {
      if (Counter.LEADERSHIP_TERM.in(view) != term) {
        propose(
            leader,
            Command.newBuilder()
                .setTakeLeadership(TakeLeadership.newBuilder().setMember(leader.self.name())));
      }
    }
    await()
        .atMost(limit)
        .until(() -> {
          propose(leader, Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(10)));
          return isOver.getAsBoolean();
        });
  }

  private static void propose(ApiNode node, Command.Builder command) {
    var _ = node.replica.propose(command.build()).join();
  }

  @Override
  public void close() throws IOException {
    for (ApiNode node : nodes) {
      node.close();
    }
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  /** Gives a test the cluster as a parameter. */
  public static final class Shared implements ParameterResolver {
    /**
     * These tests expect one leader throughout. A build beside them can stall the JVM or the disk
     * for seconds, which must not cause an election.
     */
    private static final Duration LONG_ELECTION_TIMEOUT = Duration.ofSeconds(9);

    /** Applies a command everywhere, so that the first test sees a used cluster like the others. */
    private static ApiCluster started() throws IOException {
      ApiCluster cluster =
          new ApiCluster(
              Collections.nCopies(3, TokenKind.SIMPLE),
              FeatureLevel.HIGHEST,
              LONG_ELECTION_TIMEOUT);
      Command.Builder command =
          Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(1));
      await().ignoreExceptions().untilAsserted(() -> propose(cluster.leader(), command));
      await()
          .until(() -> cluster.nodes.stream().allMatch(node -> node.store.applied().index() > 0));
      return cluster;
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
      return parameter.getParameter().getType() == ApiCluster.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
      return context
          .getRoot()
          .getStore(ExtensionContext.Namespace.GLOBAL)
          .computeIfAbsent(
              ApiCluster.class,
              _ -> {
                try {
                  return started();
                } catch (IOException e) {
                  throw new java.io.UncheckedIOException(e);
                }
              });
    }
  }
}

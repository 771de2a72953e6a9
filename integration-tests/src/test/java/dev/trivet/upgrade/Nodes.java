package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.node.bootstrap.Identity;
import dev.trivet.node.bootstrap.IdentityFile;
import dev.trivet.peer.Member;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Node processes, each of which may run a different version at each start. */
final class Nodes implements AutoCloseable {
  static final Duration LIMIT = Duration.ofMinutes(3);

  private final Map<String, NodeProcess.Addresses> addresses;
  private final Map<String, NodeProcess> processes = new TreeMap<>();

  /** Starts nothing. Each node's data directory is {@code directory/NAME}. */
  Nodes(Path directory, Map<String, NodeProcess.Addresses> addresses) {
    this.addresses = new TreeMap<>(addresses);
    addresses.forEach((name, at) ->
        processes.put(name, new NodeProcess(name, directory.resolve(name), at, List.of())));
  }

  NodeProcess get(String name) {
    return Objects.requireNonNull(processes.get(name));
  }

  List<String> endpoints() {
    return processes.values().stream().map(NodeProcess::endpoint).toList();
  }

  /** Makes the nodes the members of a new cluster that begins at a feature level. */
  void bootstrapAt(int featureLevel) throws IOException {
    List<Member> members = new ArrayList<>();
    addresses.forEach((name, at) ->
        members.add(
            new Member(
                name,
                "%016x".formatted(members.size() + 1),
                at.raft(),
                at.peer(),
                at.client(),
                Member.Role.VOTER)));
    for (Member member : members) {
      new IdentityFile(Files.createDirectories(get(member.name()).directory()))
          .write(new Identity(member, "00000000000000c1", members, false, featureLevel));
    }
  }

  void start(String name, Version version) throws IOException {
    version.start(get(name), addresses);
  }

  /** Starts a node that tells clients an address at which nothing listens. */
  void startWithWrongAddress(String name, Version version) throws IOException {
    Map<String, NodeProcess.Addresses> wrong =
        Maps.transformValues(
            addresses,
            at ->
                new NodeProcess.Addresses(
                    at.raft(), at.peer(), at.client().replace("127.0.0.1", "127.0.0.2")));
    version.start(get(name), wrong, "--bind", "127.0.0.1");
  }

  /** Starts a node that waits to be added to a running cluster. */
  void startJoining(String name, Version version, Nodes cluster) throws IOException {
    Map<String, NodeProcess.Addresses> all = new TreeMap<>(addresses);
    all.putAll(cluster.addresses);
    version.start(get(name), all);
  }

  /** Stops a running node with SIGTERM and expects a clean exit. */
  void stop(String name) throws InterruptedException {
    assertAllRunning();
    assertThat(get(name).stop()).as(() -> log(name)).isZero();
  }

  /** Replaces a node's process and waits until every node is ready. */
  void restart(String name, Version version) throws IOException, InterruptedException {
    stop(name);
    start(name, version);
    awaitReady();
  }

  void awaitReady() {
    await()
        .atMost(LIMIT)
        .until(() -> {
          assertAllRunning();
          return processes.values().stream().allMatch(NodeProcess::isReady);
        });
  }

  void assertAllRunning() {
    processes.forEach((name, node) ->
        assertThat(node.isRunning()).as(() -> name + " stopped: " + log(name)).isTrue());
  }

  String log(String name) {
    try {
      return Files.readString(get(name).logFile());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    LocalCluster.of(List.copyOf(processes.values()), List.of()).close();
  }
}

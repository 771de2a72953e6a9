package dev.trivet.chaos.scaleout;

import dev.trivet.chaos.environment.Disk;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Nodes on loopback, each with an XFS of its own. The first three bootstrap the cluster. */
final class SmallServers implements AutoCloseable {
  private static final List<String> OPTIONS = List.of("--disk-reserve", "32m");

  private final LocalCluster all;
  private final List<String> flags;
  private final int diskMiB;
  private final Map<NodeProcess, Disk> disks = new ConcurrentHashMap<>();
  private final List<NodeProcess> members = new CopyOnWriteArrayList<>();

  SmallServers(Path directory, int count, int diskMiB, List<String> flags) {
    this.all = LocalCluster.at(directory, count, flags).withS3();
    this.flags = flags;
    this.diskMiB = diskMiB;
  }

  void bootstrap() throws IOException, InterruptedException {
    members.addAll(all.nodes().subList(0, 3));
    for (NodeProcess node : members) {
      start(node);
    }
    members().awaitReady(Duration.ofMinutes(3));
  }

  /** Starts a node on a new disk. */
  void start(NodeProcess node) throws IOException {
    Disk disk =
        new Disk(
            Path.of(System.getProperty("trivet.chaos.programs", "chaos-tests/faults"), "disk"),
            node.directory());
    disks.put(node, disk);
    disk.make(diskMiB + "M");
    members().start(node, List.of(), OPTIONS);
  }

  void markJoined(NodeProcess node) {
    members.add(node);
  }

  /** Kills a node and discards its disk. */
  void destroy(NodeProcess node) throws IOException, InterruptedException {
    members.remove(node);
    node.kill();
    Objects.requireNonNull(disks.remove(node)).remove();
  }

  NodeProcess node(String name) {
    return all.nodes().stream().filter(node -> node.name().equals(name)).findFirst().orElseThrow();
  }

  /** Includes the nodes that are not started yet. */
  LocalCluster all() {
    return all;
  }

  /** The nodes that have joined and still run. Thread-safe. */
  LocalCluster members() {
    return LocalCluster.of(members, flags);
  }

  /** An extent's file on one disk. */
  record Copy(String node, String extent, long bytes) {}

  /** What is on the disks, whatever the nodes report. */
  Set<Copy> copies() {
    Set<Copy> copies = new HashSet<>();
    for (NodeProcess node : disks.keySet()) {
      for (int partition = 0; partition < 256; partition++) {
        File[] files =
            node.directory().resolve("extents/%02x".formatted(partition)).toFile().listFiles();
        for (File file : files == null ? new File[0] : files) {
          copies.add(new Copy(node.name(), file.getName(), file.length()));
        }
      }
    }
    return copies;
  }

  /** Also runs in a shutdown hook. */
  @Override
  public synchronized void close() {
    all.close();
    for (Disk disk : disks.values()) {
      try {
        disk.remove();
      } catch (IOException e) {
        System.err.println("failed to remove a disk: " + e.getMessage());
      }
    }
    disks.clear();
  }
}

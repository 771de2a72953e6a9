package dev.trivet.chaos.large;

import dev.trivet.chaos.control.Processes;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.OfflineExtents;
import dev.trivet.local.NodeProcess;
import dev.trivet.node.bootstrap.Identity;
import dev.trivet.node.bootstrap.IdentityFile;
import dev.trivet.peer.Member;
import dev.trivet.replicate.recovery.OfflineLog;
import dev.trivet.store.Directories;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Builds the data directories of a cluster on loopback that holds a {@link DataSet}. The state
 * machine makes every row, and the result is the snapshot from which each node's empty log starts.
 */
public final class Generator {
  private static final StoreOptions STORE = new StoreOptions(256L << 20, 768L << 20, 512);

  /** A file system block, and the rows of one object and one file. */
  private static final long DISK_BYTES_PER_EXTENT = 5 << 10;

  private Generator() {}

  public static void main(String[] arguments) throws InterruptedException {
    try {
      if (arguments.length != 3 || !arguments[1].matches("[13]")) {
        throw new IllegalArgumentException(
            "usage: trivet chaos generate COUNT NODES DIR (NODES is 1 or 3)");
      }
      DataSet data = DataSet.parse(arguments[0]);
      List<NodeProcess> nodes =
          generate(data, Integer.parseInt(arguments[1]), Path.of(arguments[2]));
      System.out.printf(
          "%,d files and objects in %,d extents. To serve them:%n", data.items(), data.extents());
      for (NodeProcess node : nodes) {
        Member self = new IdentityFile(node.directory()).read().self();
        System.out.printf(
            "trivet serve --name %s --data '%s' --raft %s --peer %s --client %s%n",
            self.name(),
            node.directory().toString().replace("'", "'\\''"),
            self.raftAddress(),
            self.peerAddress(),
            self.clientAddress());
      }
    } catch (IllegalArgumentException | IOException e) {
      System.err.println(e instanceof IOException ? e : e.getMessage());
      System.exit(e instanceof IOException ? 1 : 2);
    }
  }

  /**
   * Creates n1, n2, ... in an empty directory. The identities are written last, so no node starts
   * on the remains of an interrupted run.
   */
  public static List<NodeProcess> generate(DataSet data, int count, Path directory)
      throws IOException, InterruptedException {
    requireEmptyWithRoom(directory, (long) count * data.extents());
    List<Path> directories =
        IntStream.rangeClosed(1, count)
            .mapToObj(n -> directory.toAbsolutePath().resolve("n" + n))
            .toList();
    List<OfflineExtents> disks = new ArrayList<>();
    for (Path folder : directories) {
      disks.add(new OfflineExtents(folder.resolve("extents")));
    }
    String clusterId = newId();
    Path scratch = directory.resolve("store");
    try (Store store = Store.open(scratch, STORE);
        DataWriter writer = new DataWriter(store, disks)) {
      writer.write(data);
      for (Path folder : directories) {
        var _ = store.checkpoint(folder.resolve("store"));
        new OfflineLog(folder, clusterId).startFrom(store);
      }
    }
    Directories.deleteTree(scratch);
    var _ = Processes.output("sync", "-f", directory.toAbsolutePath().toString());
    return identify(directories, clusterId);
  }

  /** The one node that {@link #generate} made in this directory. */
  static NodeProcess existing(Path directory) throws IOException {
    Path folder = directory.toAbsolutePath().resolve("n1");
    Member self = new IdentityFile(folder).read().self();
    return new NodeProcess(
        self.name(),
        folder,
        new NodeProcess.Addresses(self.raftAddress(), self.peerAddress(), self.clientAddress()),
        List.of());
  }

  private static List<NodeProcess> identify(List<Path> directories, String clusterId)
      throws IOException {
    List<NodeProcess> nodes = new ArrayList<>();
    List<Member> members = new ArrayList<>();
    for (Path folder : directories) {
      String name = String.valueOf(folder.getFileName());
      NodeProcess.Addresses at = NodeProcess.Addresses.free();
      nodes.add(new NodeProcess(name, folder, at, List.of()));
      members.add(new Member(name, newId(), at.raft(), at.peer(), at.client(), Member.Role.VOTER));
    }
    for (int i = 0; i < directories.size(); i++) {
      new IdentityFile(directories.get(i))
          .write(new Identity(members.get(i), clusterId, members, true));
    }
    return nodes;
  }

  private static void requireEmptyWithRoom(Path directory, long extents) throws IOException {
    try (Stream<Path> entries = Files.list(Files.createDirectories(directory))) {
      if (entries.findAny().isPresent()) {
        throw new IllegalArgumentException(directory + " is not empty");
      }
    }
    DiskSpace.Usage disk = DiskSpace.of(directory, 0).usage();
    if (disk.freeBytes() < extents * DISK_BYTES_PER_EXTENT
        || (disk.inodes().total() > 0 && disk.inodes().free() < extents)) {
      throw new IllegalArgumentException(
          "%s has no room for %,d MiB and %,d inodes"
              .formatted(directory, (extents * DISK_BYTES_PER_EXTENT) >> 20, extents));
    }
  }

  private static String newId() {
    return "%016x".formatted(new SecureRandom().nextLong() | 1);
  }
}

package dev.trivet.chaos.fault;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Node;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Fills all disks through a mounted volume. A write must fail with ENOSPC, and what was accepted
 * must be stored. While the disks are full, every node must stay up and serve keys, and files must
 * be readable. Deleting the file must bring the space back.
 */
final class FullVolume {
  private static final int MIB = 1 << 20;

  /** A filler takes the rest of each disk. With the default reserve, 192 MiB are for volumes. */
  private static final long FREE_BYTES = 640L * MIB;

  /** Room that must return: part of the file, since the other workloads keep writing. */
  private static final int RETURNED_PARTS = 4;

  private static final Duration FREEING_LIMIT = Duration.ofMinutes(2);

  private final FaultContext scene;
  private final String volume = Clusters.unusedName("full");
  private final Map<LocalNode, Long> processes = new HashMap<>();
  private final List<String> endpoints;
  private final Path directory;
  private final Path file;
  private @Nullable MountProcess mount;
  private long acceptedBytes;

  private FullVolume(FaultContext scene) {
    this.scene = scene;
    this.endpoints = scene.nodes().stream().map(Node::endpoint).toList();
    this.directory = scene.locals().getFirst().directory().resolveSibling("full-volume");
    this.file = directory.resolve("file");
  }

  static InjectedFault inflict(FaultContext scene) throws IOException, InterruptedException {
    FullVolume fault = new FullVolume(scene);
    scene.willUndo(fault::cleanUp);
    fault.prepare();
    fault.fill();
    return InjectedFault.on(scene.nodes(), fault::checkWhileFull, fault::delete);
  }

  private void prepare() throws IOException, InterruptedException {
    try (TrivetClient client = Clusters.connect(endpoints)) {
      Waiting.untilAnswered("the volume exists", () -> client.volumes().create(volume, 0, true));
    }
    for (LocalNode node : scene.locals()) {
      processes.put(node, node.pid());
      node.disk().leaveFree(FREE_BYTES);
    }
    List<String> java = new ArrayList<>(Clusters.java());
    java.add(LocalCluster.MAIN);
    Path log = directory.resolveSibling("full-volume.log");
    MountProcess started = MountProcess.start(java, endpoints, volume, directory, log);
    mount = started;
    started.awaitMounted();
  }

  private void fill() throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      try {
        while (acceptedBytes < 2 * FREE_BYTES) {
          ByteBuffer block = ByteBuffer.wrap(block(acceptedBytes / MIB));
          acceptedBytes += channel.write(block.position((int) (acceptedBytes % MIB)));
        }
        throw new IllegalStateException("a volume accepted more than the disks hold");
      } catch (IOException e) {
        require(String.valueOf(e.getMessage()).contains("No space left"), "a write failed: " + e);
      }
      channel.force(true);
    }
  }

  private Evidence checkWhileFull() throws IOException {
    processes.forEach(
        (node, pid) -> require(node.isRunning() && node.pid() == pid, node.name() + " exited"));
    for (String endpoint : endpoints) {
      useKeys(endpoint);
    }
    require(Files.size(file) == acceptedBytes, "the file lost bytes that were accepted");
    try (InputStream in = Files.newInputStream(file)) {
      for (long at = 0; at < acceptedBytes; at += MIB) {
        byte[] expected = Arrays.copyOf(block(at / MIB), (int) Math.min(MIB, acceptedBytes - at));
        require(Arrays.equals(in.readNBytes(MIB), expected), "the file differs after byte " + at);
      }
    }
    return new Evidence(
        acceptedBytes > 0,
        "ENOSPC after %d MiB; keys and reads work".formatted(acceptedBytes / MIB));
  }

  private void useKeys(String endpoint) {
    ByteString key = ByteString.copyFromUtf8(volume);
    try (TrivetClient client = Clusters.connect(List.of(endpoint))) {
      client.keys().put(PutRequest.newBuilder().setKey(key).setValue(key).build());
      long count = client.keys().range(RangeRequest.newBuilder().setKey(key).build()).getCount();
      require(count == 1, "a key is missing at " + endpoint);
      client.keys().delete(DeleteRangeRequest.newBuilder().setKey(key).build());
    }
  }

  private void delete() throws IOException, InterruptedException {
    try {
      long roomBytes = directory.toFile().getUsableSpace();
      Files.delete(file);
      Waiting.until(
          "the deleted file's space is free",
          FREEING_LIMIT,
          () -> directory.toFile().getUsableSpace() >= roomBytes + acceptedBytes / RETURNED_PARTS);
      try (FileChannel next =
          FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
        require(next.write(ByteBuffer.wrap(block(0))) > 0, "nothing can be written");
        next.force(true);
      }
      Files.delete(file);
    } finally {
      cleanUp();
    }
  }

  private void cleanUp() throws IOException, InterruptedException {
    for (LocalNode node : scene.locals()) {
      node.disk().free();
    }
    MountProcess started = mount;
    mount = null;
    if (started != null) {
      try (started) {
        var _ = started.stop();
      }
    }
  }

  private static byte[] block(long number) {
    byte[] block = new byte[MIB];
    new SplittableRandom(number).nextBytes(block);
    return block;
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new IllegalStateException("with disks filled through a volume, " + otherwise);
    }
  }
}

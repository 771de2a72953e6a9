package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.Volumes;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.TestClients;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Unlink;
import dev.trivet.proto.files.Write;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshots, clones and rollbacks of volumes with many files. It prints how long each took. */
@Tag("long")
final class LargeSnapshotIT {
  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final int FILES_PER_COMMAND = 100;
  private static final long FIRST_INODE = 2;

  @TempDir static Path directory;
  static LocalCluster cluster;
  static TrivetClient client;
  static VolumesGrpc.VolumesBlockingStub calls;

  @BeforeAll
  static void start() throws Exception {
    cluster = LocalCluster.at(directory, Integer.getInteger("trivet.nodes", 3), List.of());
    cluster.startAll();
    cluster.awaitReady(LIMIT);
    client = TrivetClient.builder(cluster.endpoints()).deadline(LIMIT).connect();
    calls = VolumesGrpc.newBlockingStub(client.channel());
  }

  @AfterAll
  static void stop() {
    TestClients.close(client, cluster);
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 100_000})
  void aCloneAndARollbackHaveEveryFile(int files) {
    Volumes volumes = client.volumes();
    String name = "files-" + files;
    String clone = name + "-clone";
    volumes.create(name, 0, false);
    mutate(name, files, LargeSnapshotIT::create);

    time(files, "snapshot", () -> volumes.snapshots().create("s", List.of(name)));
    time(files, "clone", () -> volumes.clone(name + "@s", clone));
    time(files, "the clone's background copy", () -> awaitCopied(clone));
    mutate(name, files / 10, LargeSnapshotIT::unlink);
    assertThat(countFiles(name)).isEqualTo(files - files / 10);
    time(files, "rollback of a tenth", () -> volumes.snapshots().rollback(name, "s", true));

    assertThat(List.of(name, name + "@s", clone))
        .map(LargeSnapshotIT::countFiles)
        .containsOnly(files);
  }

  private static void awaitCopied(String clone) {
    await()
        .atMost(LIMIT)
        .until(() -> client.volumes().get(clone).getSnapshots().getOriginVolumeId() == 0);
  }

  private static List<Operation> create(long file) {
    MakeNode.Builder make = MakeNode.newBuilder().setParent(1).setMode(0100644);
    Slice.Builder bytes = Slice.newBuilder().setInline(name(file)).setLength(name(file).size());
    Write.Builder write = Write.newBuilder().setInode(FIRST_INODE + file).addSlices(bytes);
    return List.of(
        Operation.newBuilder().setMakeNode(make.setName(name(file))).build(),
        Operation.newBuilder().setWrite(write).build());
  }

  private static List<Operation> unlink(long file) {
    Unlink.Builder unlink = Unlink.newBuilder().setParent(1).setName(name(file));
    return List.of(Operation.newBuilder().setUnlink(unlink).build());
  }

  private static ByteString name(long file) {
    return ByteString.copyFromUtf8("file-" + file);
  }

  private static void mutate(String volume, int files, LongFunction<List<Operation>> change) {
    OpenSessionRequest open =
        OpenSessionRequest.newBuilder().setVolume(volume).setTtlMillis(3_600_000).build();
    long session = calls.openSession(open).getSession().getSessionId();
    for (long first = 0; first < files; first += FILES_PER_COMMAND) {
      MutateRequest.Builder request = MutateRequest.newBuilder().setSessionId(session);
      for (long file = first; file < first + FILES_PER_COMMAND; file++) {
        request.addAllOperations(change.apply(file));
      }
      var _ = calls.mutate(request.build());
    }
    var _ = calls.closeSession(CloseSessionRequest.newBuilder().setSessionId(session).build());
  }

  private static int countFiles(String volume) {
    ReadDirectoryRequest.Builder request =
        ReadDirectoryRequest.newBuilder().setVolume(volume).setInode(1);
    int count = 0;
    ReadDirectoryResponse page;
    do {
      page = calls.readDirectory(request.build());
      count += page.getEntriesCount();
      request.setAfterName(page.getEntriesList().getLast().getName());
    } while (page.getMore());
    return count;
  }

  private static void time(int files, String what, Runnable action) {
    long began = System.nanoTime();
    action.run();
    System.out.printf(
        "%,d files, %s: %,d ms%n", files, what, (System.nanoTime() - began) / 1_000_000);
  }
}

package dev.trivet.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.duties.DutyRunner;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.DeleteBlobRequest;
import dev.trivet.proto.api.GetBlobRequest;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.proto.erasure.ErasureGrpc;
import dev.trivet.proto.erasure.ErasureStatus.Phase;
import dev.trivet.proto.erasure.GetErasureRequest;
import dev.trivet.proto.erasure.StartErasureRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Searches all files of three real nodes for the bytes of deleted inline blobs. */
@Tag("long")
@Timeout(600)
final class PurgeTest {
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  /** The store keeps the first two sizes in sorted files, and the third in a blob file. */
  private static final List<Integer> SIZES = List.of(300, 3_000, 20_000);

  private final Path directory;
  private final InProcessCluster cluster;
  private volatile Duration skipped = Duration.ZERO;

  PurgeTest(@TempDir Path directory) {
    this.directory = directory;
    cluster =
        InProcessCluster.withRunners(
            directory,
            NODES.size(),
            (_, onFatal) ->
                new DutyRunner(
                    System::nanoTime, () -> Instant.now().plus(skipped), onFatal, _ -> {}));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void deletedBlobsLeaveEveryFileOnRequestAndWithinAWeek() throws Exception {
    NODES.forEach(cluster::awaitStart);
    new StoredSamples(cluster.channel("n1")).createBucket();
    for (String name : List.of("kept", "first", "second")) {
      put(name);
    }

    delete("first");
    assertThat(filesWith("first")).hasSizeGreaterThanOrEqualTo(2);
    assertThat(erase()).isEqualTo(Phase.FINISHED);
    assertThat(filesWith("first")).isEmpty();

    // By now these are in the store's files and in checkpoints.
    delete("second");
    assertThat(filesWith("second")).anyMatch(file -> file.contains("checkpoint"));
    cluster.stop("n3");
    skipped = Duration.ofDays(7);
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofSeconds(2))
        .untilAsserted(
            () -> assertThat(filesWith("second")).allMatch(file -> file.startsWith("n3")));
    cluster.start("n3");
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofSeconds(2))
        .untilAsserted(() -> assertThat(filesWith("second")).isEmpty());

    for (String node : NODES) {
      assertThat(cluster.fatalError(node)).isNull();
      cluster.awaitStart(node);
      for (int size : SIZES) {
        assertThat(read(node, "kept" + size)).as(node).isEqualTo(content("kept", size));
      }
    }
  }

  private Phase erase() {
    var erasure = ErasureGrpc.newBlockingStub(cluster.channel("n1"));
    var _ = erasure.startErasure(StartErasureRequest.getDefaultInstance());
    return await()
        .atMost(PATIENCE)
        .ignoreExceptions()
        .until(
            () -> erasure.getErasure(GetErasureRequest.getDefaultInstance()).getPhase(),
            phase -> phase == Phase.FINISHED);
  }

  private void put(String name) {
    for (int size : SIZES) {
      await()
          .ignoreExceptions()
          .until(() -> {
            var call = BlobsGrpc.newBlockingV2Stub(cluster.channel("n1")).putBlob();
            PutBlobHeader.Builder header =
                PutBlobHeader.newBuilder().setBucket(StoredSamples.BUCKET).setKey(name + size);
            var _ = call.write(PutBlobRequest.newBuilder().setHeader(header).build());
            var _ = call.write(PutBlobRequest.newBuilder().setData(content(name, size)).build());
            call.halfClose();
            return call.read() != null;
          });
    }
  }

  private void delete(String name) {
    for (int size : SIZES) {
      var _ =
          BlobsGrpc.newBlockingStub(cluster.channel("n1"))
              .deleteBlob(
                  DeleteBlobRequest.newBuilder()
                      .setBucket(StoredSamples.BUCKET)
                      .setKey(name + size)
                      .build());
    }
  }

  private ByteString read(String node, String key) {
    List<ByteString> parts = new ArrayList<>();
    BlobsGrpc.newBlockingStub(cluster.channel(node))
        .getBlob(GetBlobRequest.newBuilder().setBucket(StoredSamples.BUCKET).setKey(key).build())
        .forEachRemaining(response -> parts.add(response.getData()));
    return ByteString.copyFrom(parts);
  }

  /** Random bytes, which compression leaves as they are. */
  private static ByteString content(String name, int size) {
    byte[] bytes = new byte[size];
    new Random((name + size).hashCode()).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  /** Starts again if a file disappears during the search. */
  private List<String> filesWith(String name) throws IOException {
    List<String> samples =
        SIZES.stream()
            .map(size -> content(name, size).substring(100, 132).toString(ISO_8859_1))
            .toList();
    while (true) {
      try (Stream<Path> all = Files.walk(directory)) {
        List<String> found = new ArrayList<>();
        for (Path file : all.filter(Files::isRegularFile).toList()) {
          if (samples.stream().anyMatch(Files.readString(file, ISO_8859_1)::contains)) {
            found.add(directory.relativize(file).toString());
          }
        }
        return found;
      } catch (NoSuchFileException _) {
        // A node has moved or removed it.
      } catch (UncheckedIOException e) {
        if (!(e.getCause() instanceof NoSuchFileException)) {
          throw e;
        }
      }
    }
  }
}

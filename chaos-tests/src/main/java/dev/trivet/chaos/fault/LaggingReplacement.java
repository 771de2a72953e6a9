package dev.trivet.chaos.fault;

import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Node;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.blobs.Manifest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Replaces a member while another lacks extents. A follower is down while blobs are stored. As soon
 * as it is started again, the removal of another member is requested until it is accepted. At that
 * moment the extents must be on a majority of the remaining members' disks.
 */
final class LaggingReplacement {
  private static final String BUCKET = "lagging-replacement";
  private static final int BLOBS = 16;
  private static final int BLOB_BYTES = 2 << 20;
  private static final Duration LIMIT = Duration.ofSeconds(90);

  private LaggingReplacement() {}

  static InjectedFault inflict(FaultContext scene) throws IOException, InterruptedException {
    Node lagging = scene.follower();
    Node victim = scene.pick(scene.others(lagging));
    lagging.local().kill();
    List<Path> files = storeBlobs(scene, lagging);
    long missing = files.stream().filter(file -> !holds(lagging.local(), file)).count();
    lagging.local().start();
    boolean isRemoved = Members.remove(scene, victim);
    if (isRemoved) {
      requireMajority(scene.others(victim), files);
    }
    return InjectedFault.on(
        List.of(lagging, victim),
        () ->
            new Evidence(
                isRemoved && missing > 0,
                "%s lacked %d extents; %s was %s"
                    .formatted(
                        lagging.name(),
                        missing,
                        victim.name(),
                        isRemoved ? "removed after they were fetched" : "never removed")),
        () -> {
          Members.readmit(scene, victim.local());
          readAndDeleteBlobs(victim);
        });
  }

  /** Returns the extents' files, relative to a data directory. */
  private static List<Path> storeBlobs(FaultContext scene, Node absent)
      throws InterruptedException {
    List<Path> files = new ArrayList<>();
    byte[] content = new byte[BLOB_BYTES];
    try (TrivetClient client = Members.others(scene, absent)) {
      Waiting.untilAnswered("the bucket exists", () -> client.blobs().ensureBucket(BUCKET));
      for (int i = 0; i < BLOBS; i++) {
        new Random(i).nextBytes(content);
        PutBlobHeader header = PutBlobHeader.newBuilder().setBucket(BUCKET).setKey(key(i)).build();
        Manifest manifest =
            Waiting.untilPresent("a blob is stored", LIMIT, () -> put(client, header, content));
        for (var extent : manifest.getExtentsList()) {
          String id = HexFormat.of().formatHex(extent.getId().toByteArray());
          files.add(Path.of("extents", id.substring(0, 2), id + ".extent"));
        }
      }
    }
    return files;
  }

  private static Optional<Manifest> put(TrivetClient client, PutBlobHeader header, byte[] content) {
    try {
      return Optional.of(client.blobs().put(header, new ByteArrayInputStream(content)));
    } catch (IOException | TrivetException _) {
      return Optional.empty();
    }
  }

  private static void requireMajority(List<Node> remaining, List<Path> files) {
    for (Path file : files) {
      long copies = remaining.stream().filter(node -> holds(node.local(), file)).count();
      if (2 * copies <= remaining.size()) {
        throw new IllegalStateException(
            "a member was removed although only %d of the %d others hold %s"
                .formatted(copies, remaining.size(), file));
      }
    }
  }

  /** The client compares each blob with its digest. */
  private static void readAndDeleteBlobs(Node replaced) throws InterruptedException {
    try (TrivetClient client = Clusters.connect(List.of(replaced.endpoint()))) {
      for (int i = 0; i < BLOBS; i++) {
        String key = key(i);
        Waiting.untilAnswered(key + " is read from " + replaced.name(), () -> read(client, key));
        Waiting.untilAnswered(key + " is deleted", () -> delete(client, key));
      }
    }
  }

  private static void read(TrivetClient client, String key) {
    try {
      var _ = client.blobs().get(BUCKET, key, OutputStream.nullOutputStream());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void delete(TrivetClient client, String key) {
    try {
      client.blobs().delete(BUCKET, key);
    } catch (TrivetException e) {
      // An earlier attempt may have deleted it without a response.
      if (e.code() != ErrorCode.OBJECT_NOT_FOUND) {
        throw e;
      }
    }
  }

  private static boolean holds(LocalNode node, Path file) {
    return Files.exists(node.directory().resolve(file));
  }

  private static String key(int number) {
    return "blob-" + number;
  }
}

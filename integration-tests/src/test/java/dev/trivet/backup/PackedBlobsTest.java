package dev.trivet.backup;

import static dev.trivet.backup.BackupNode.text;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.Blobs;
import dev.trivet.proto.api.CopyPartRequest;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.UploadName;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Small blobs on a real node, after its cleaner has packed them. */
@Tag("system")
@Timeout(600)
final class PackedBlobsTest {
  /** The last of them takes the bucket over the size from which it is packed. */
  private static final int BLOBS = 18;

  private static final int BYTES = 60_001;

  @Test
  void packedBlobsAreReadCopiedRestoredAndNamedWhenLost(@TempDir Path directory) throws Exception {
    String repo = " --repo " + directory.resolve("repo");
    try (BackupNode node = new BackupNode(directory.resolve("source"))) {
      Blobs blobs = node.client.blobs();
      blobs.createBucket("mail");
      for (int i = 0; i < BLOBS; i++) {
        byte[] bytes = text(i, BYTES).getBytes(US_ASCII);
        var _ = blobs.put("mail", "k" + i, () -> new ByteArrayInputStream(bytes));
      }
      Manifest before = blobs.head("mail", "k7");
      await().until(() -> !node.extents().isEmpty() && scrubbedExtents(node) == 1);
      Path pack = node.extents().getFirst();

      assertThat(blobs.head("mail", "k7")).isEqualTo(before);
      assertHoldsAll(blobs, "mail");
      assertThat(read(blobs, "mail", "k7", 5_000, 10))
          .isEqualTo(text(7, BYTES).substring(5_000, 5_010));
      assertThat(read(blobs, "mail", "k7", BYTES - 3, 100))
          .isEqualTo(text(7, BYTES).substring(BYTES - 3));
      assertThat(read(blobs, "mail", "k7", BYTES, 1)).isEmpty();
      assertCopiesToAnotherBucket(blobs);

      var _ = node.run("backup create --no-encryption" + repo);
      Files.write(pack, new byte[(int) Files.size(pack)]);
      assertThat(
              node.attempt("backup create --no-encryption --repo " + directory.resolve("late"))
                  .err())
          .contains("lost blob mail/k0");
      var _ = node.run("backup restore --bucket mail --as again" + repo);
      assertHoldsAll(blobs, "again");
    }
    try (BackupNode fresh = new BackupNode(directory.resolve("fresh"))) {
      var _ = fresh.run("backup restore" + repo);
      assertHoldsAll(fresh.client.blobs(), "mail");
      assertThat(read(fresh.client.blobs(), "other", "copy", 0, BYTES)).isEqualTo(text(3, BYTES));
      assertThat(scrubbedExtents(fresh)).isPositive();
    }
  }

  private static void assertCopiesToAnotherBucket(Blobs blobs) throws IOException {
    blobs.createBucket("other");
    ObjectName source = ObjectName.newBuilder().setBucket("mail").setKey("k3").build();
    var _ =
        blobs.copy(
            CopyObject.newBuilder().setBucket("other").setKey("copy").setSource(source).build());
    UploadName upload =
        blobs.uploads().create(CreateUpload.newBuilder().setBucket("other").setKey("part").build());
    CopyPartRequest.Builder part = CopyPartRequest.newBuilder().setSource(source).setOffset(9);
    part.getPartBuilder().setUpload(upload).setNumber(1);
    var _ = blobs.uploads().complete(upload, List.of(blobs.uploads().copyPart(part.build())));

    assertThat(read(blobs, "other", "copy", 0, BYTES)).isEqualTo(text(3, BYTES));
    assertThat(read(blobs, "other", "part", 0, BYTES)).isEqualTo(text(3, BYTES).substring(9));
  }

  private static void assertHoldsAll(Blobs blobs, String bucket) throws IOException {
    for (int i = 0; i < BLOBS; i++) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      var _ = blobs.get(bucket, "k" + i, out);
      assertThat(out.toString(US_ASCII)).isEqualTo(text(i, BYTES));
    }
  }

  private static String read(Blobs blobs, String bucket, String key, long offset, long length)
      throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    var _ = blobs.get(bucket, key, offset, length, out);
    return out.toString(US_ASCII);
  }

  /** Fails unless the scrub is clean. */
  private static long scrubbedExtents(BackupNode node) {
    var _ = node.run("scrub start --wait");
    return node.client.scrubs().status().getMembers(0).getTotalExtents();
  }
}

package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.common.Digests;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.transfer.FileUpload;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The blob and bucket commands with more than a page of objects, and with more than one part. */
@Tag("system")
@Timeout(240)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class BlobCommandsTest {
  private final InProcessNode node;

  BlobCommandsTest(@TempDir Path directory) throws IOException {
    node = new InProcessNode(directory);
    node.importKey();
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void syncAndDuAndRmWorkAcrossPages(@TempDir Path tree) throws IOException {
    List<String> keys = new ArrayList<>(List.of("p/a-b", "p/a/b", "p/a0", "p/z"));
    IntStream.range(0, 1_100).forEach(number -> keys.add("p/d" + number + "/f"));
    node.putAll("pages", keys);
    for (String key : keys) {
      Files.createDirectories(tree.resolve(key).getParent());
      Files.writeString(tree.resolve(key), key);
    }
    node.putAll("pages", List.of("p/0", "p/d5/g", "p/zz", "p2/kept"));
    Files.writeString(tree.resolve("p/a/new"), "new");

    assertThat(node.run(0, "blob sync --delete " + tree + "/p trivet:pages/p"))
        .contains("1 copied", "1104 unchanged, 3 deleted");
    Files.writeString(tree.resolve("p/a.extra"), "");
    assertThat(node.run(0, "blob sync --delete trivet:pages/p " + tree + "/p"))
        .contains("delete a.extra", "1105 unchanged, 1 deleted");
    assertThat(node.run(0, "blob du pages/p").lines())
        .hasSize(1_104)
        .anyMatch(line -> line.matches("12 B +3 +pages/p/"));
    assertThat(node.run(0, "blob rm -r --dry-run pages/p")).contains("would delete p/z");
    assertThat(node.run(0, "blob rm -r pages/p")).contains("1105 deleted");
    assertThat(node.run(0, "blob ls pages -o value")).isEqualTo("p2/kept\n");
    node.run(3, "blob rm -r pages/p");
  }

  @Test
  void anUploadThatLeavesOutALinkFailsAfterCopyingTheRest(@TempDir Path tree) throws IOException {
    Files.createSymbolicLink(tree.resolve("link"), Files.writeString(tree.resolve("file"), "text"));
    node.putAll("linked", List.of("link/old"));

    assertThat(node.run(1, "blob cp -r " + tree + " trivet:linked/"))
        .contains("failed link: a bucket cannot hold", "1 copied");
    assertThat(node.run(1, "blob sync --delete " + tree + " trivet:linked/"))
        .contains("failed link", "1 unchanged, 0 deleted");
  }

  @Test
  void anInterruptedUploadSendsOnlyThePartsThatAreMissingOrChanged(@TempDir Path tree)
      throws IOException {
    byte[] content = InProcessNode.randomBytes(11 << 20);
    Path file = Files.write(tree.resolve("large"), content);
    AtomicInteger opened = new AtomicInteger();
    assertThatThrownBy(() ->
            upload("resumed")
                .put(
                    file,
                    part ->
                        () -> {
                          if (opened.incrementAndGet() == 3) {
                            throw new IOException("interrupted");
                          }
                          return part.open();
                        }))
        .hasMessage("interrupted");
    FileTime modified = Files.getLastModifiedTime(file);
    content[6 << 20]++;
    Files.setLastModifiedTime(Files.write(file, content), modified);

    opened.set(0);
    Manifest stored =
        upload("resumed")
            .put(
                file,
                part ->
                    () -> {
                      opened.incrementAndGet();
                      return part.open();
                    });

    assertThat(opened).as("two parts are compared, and two are sent").hasValue(4);
    assertThat(stored.getSha256().toByteArray()).isEqualTo(Digests.sha256().digest(content));
    assertThat(Arrays.mismatch(node.read("resumed", "large"), content)).isEqualTo(-1);
    assertThat(node.run(0, "bucket inspect resumed")).containsPattern("open uploads +0");
    assertThat(node.run(0, "blob sync " + tree + " trivet:resumed")).contains("1 unchanged");
  }

  @Test
  void aFileThatChangesBetweenItsDigestAndItsUploadIsNotStored(@TempDir Path tree)
      throws IOException {
    Path file = Files.write(tree.resolve("large"), InProcessNode.randomBytes(6 << 20));

    assertThatThrownBy(() ->
            upload("changed")
                .put(
                    file,
                    part ->
                        () -> {
                          Files.write(file, new byte[100], StandardOpenOption.WRITE);
                          return part.open();
                        }))
        .hasMessageContaining("changed while it was read");

    assertThat(node.run(0, "bucket inspect changed")).containsPattern("open uploads +0");
  }

  @Test
  void aStreamIsStoredInPartsAndReplacedWithinATightQuota(@TempDir Path tree) throws IOException {
    byte[] content = InProcessNode.randomBytes(10 << 20);
    node.run(0, "bucket create tight --quota 11MiB");

    Manifest stored = upload("tight").put(new ByteArrayInputStream(content));
    node.run(
        0,
        "blob cp --part-size 5MiB "
            + Files.write(tree.resolve("large"), content)
            + " trivet:tight/");

    assertThat(stored.getPartCount()).isEqualTo(2);
    assertThat(stored.getSha256())
        .isEqualTo(node.client.blobs().head("tight", "large").getSha256());
    assertThat(node.run(0, "bucket inspect tight")).containsPattern("open uploads +0");
  }

  @Test
  void aForcedRemovalDestroysEverythingButLockedVersions() {
    node.s3.createBucket(create -> create.bucket("full").objectLockEnabledForBucket(true));
    node.putAll("full", List.of("a", "a", "held"));
    node.run(0, "blob rm full/a");
    node.s3.createMultipartUpload(create -> create.bucket("full").key("open"));
    setHold("ON");

    node.run(1, "bucket rm full");
    node.run(2, "bucket rm --force full/a");
    assertThat(node.run(1, "bucket rm --force full"))
        .contains("failed held", "4 deleted, 1 failed");
    setHold("OFF");
    node.run(0, "blob rb --force trivet:full/");
    node.run(3, "bucket inspect full");
  }

  private void setHold(String status) {
    node.s3.putObjectLegalHold(
        put -> put.bucket("full").key("held").legalHold(hold -> hold.status(status)));
  }

  private FileUpload upload(String bucket) {
    node.client.blobs().ensureBucket(bucket);
    return new FileUpload(
        node.client.blobs(),
        PutBlobHeader.newBuilder().setBucket(bucket).setKey("large").build(),
        5 << 20);
  }
}

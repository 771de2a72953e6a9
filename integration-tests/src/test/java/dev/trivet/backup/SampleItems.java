package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.UploadName;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/** Writes files, blobs and keys of random bytes to a node, and remembers them. */
final class SampleItems {
  /** By the name that a restore gives an item when it is lost. */
  final Map<String, ByteString> items = new TreeMap<>();

  private final BackupNode node;
  private final Path directory;
  private final Random random = new Random(1);

  SampleItems(BackupNode node, Path directory) {
    this.node = node;
    this.directory = directory;
  }

  /** Fills a new volume. Up to 64 KiB in all stay in the rows. More share an extent. */
  void files(String volume, String prefix, int count, int sizeBytes) throws IOException {
    Path tar = Files.createTempFile(directory, "import", ".tar");
    try (TarArchiveOutputStream out = new TarArchiveOutputStream(Files.newOutputStream(tar))) {
      for (int i = 0; i < count; i++) {
        TarArchiveEntry file = new TarArchiveEntry(prefix + i);
        file.setSize(sizeBytes);
        out.putArchiveEntry(file);
        out.write(add("file " + volume + ":/" + prefix + i, sizeBytes));
        out.closeArchiveEntry();
      }
    }
    var _ = node.run("volume import " + volume + " " + tar);
  }

  void blob(String bucket, String key, int sizeBytes) throws IOException {
    byte[] bytes = add("blob " + bucket + "/" + key, sizeBytes);
    var _ = node.client.blobs().put(bucket, key, () -> new ByteArrayInputStream(bytes));
  }

  void blobInParts(String bucket, String key, int sizeBytes) throws IOException {
    byte[] bytes = add("blob " + bucket + "/" + key, sizeBytes);
    var uploads = node.client.blobs().uploads();
    UploadName upload =
        uploads.create(CreateUpload.newBuilder().setBucket(bucket).setKey(key).build());
    Part part = uploads.putPart(upload, 1, () -> new ByteArrayInputStream(bytes));
    var _ = uploads.complete(upload, List.of(part));
  }

  void key(String key, int sizeBytes) {
    var _ =
        node.client
            .keys()
            .put(ByteString.copyFromUtf8(key), ByteString.copyFrom(add("key " + key, sizeBytes)));
  }

  void deleteKey(String key) {
    items.remove("key " + key);
    var _ = node.client.keys().delete(key);
  }

  private byte[] add(String name, int sizeBytes) {
    byte[] bytes = new byte[sizeBytes];
    random.nextBytes(bytes);
    items.put(name, ByteString.copyFrom(bytes));
    return bytes;
  }
}

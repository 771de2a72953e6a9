package dev.trivet.cli.objects;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.ListedBlob;
import dev.trivet.proto.cli.BlobUsage;
import dev.trivet.proto.log.BucketRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "du",
    description = "Sum up the blobs of each bucket, or of each directory under a prefix.",
    footer = {
      "Counts current versions; 'blob stat BUCKET' also shows old versions and open uploads.",
      "Example: trivet blob du photos/2026"
    })
final class BlobDuCommand extends ClientAction {
  /** More lines are printed in blocks, so that memory stays bounded. */
  private static final int MAX_HELD_LINES = 1_000;

  @Parameters(
      paramLabel = "BUCKET[/PREFIX]",
      arity = "0..1",
      description = "The bucket, and optionally a directory in it. Omit it for all buckets.")
  private String place = "";

  private final Map<String, BlobUsage.Builder> lines = new LinkedHashMap<>();
  private final Table table = new Table("SIZE", "BLOBS", "NAME");
  private final BlobUsage.Builder total = BlobUsage.newBuilder().setName("total");

  @Override
  protected void run() {
    TrivetClient client = client();
    if (place.isEmpty()) {
      for (BucketRecord bucket : client.blobs().buckets()) {
        add(bucket.getName(), bucket.getObjectCount(), bucket.getSizeBytes());
      }
    } else {
      BlobAddress directory = BlobAddress.parse(place).asDirectory();
      client.blobs().forEach(directory.bucket(), directory.key(), blob -> add(directory, blob));
    }
    List<BlobUsage.Builder> all = new ArrayList<>(lines.values());
    all.add(total);
    print(all);
    if (output.isValue()) {
      output.line(Long.toString(total.getSizeBytes()));
    }
  }

  private void print(Collection<BlobUsage.Builder> finished) {
    if (output.isJson()) {
      finished.forEach(output::message);
    } else if (!output.isValue()) {
      finished.forEach(line ->
          table.row(ByteSize.format(line.getSizeBytes()), line.getObjectCount(), line.getName()));
      table.flush(output);
    }
  }

  /** Blobs directly in the directory count under its own name. */
  private void add(BlobAddress directory, ListedBlob blob) {
    int slash = blob.getKey().indexOf('/', directory.key().length());
    String parent = slash < 0 ? directory.key() : blob.getKey().substring(0, slash + 1);
    String name = directory.bucket() + "/" + parent;
    if (lines.size() >= MAX_HELD_LINES && !lines.containsKey(name)) {
      // The keys of a subdirectory are adjacent, so only the directory's own line can still grow.
      BlobUsage.Builder own = lines.remove(directory.bucket() + "/" + directory.key());
      print(lines.values());
      lines.clear();
      if (own != null) {
        lines.put(own.getName(), own);
      }
    }
    add(name, 1, blob.getManifest().getSizeBytes());
  }

  private void add(String name, long count, long bytes) {
    BlobUsage.Builder line = lines.computeIfAbsent(name, _ -> BlobUsage.newBuilder().setName(name));
    for (BlobUsage.Builder sum : List.of(line, total)) {
      sum.setObjectCount(sum.getObjectCount() + count).setSizeBytes(sum.getSizeBytes() + bytes);
    }
  }
}

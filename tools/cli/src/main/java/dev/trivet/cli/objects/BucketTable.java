package dev.trivet.cli.objects;

import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.ListBucketsResponse;
import dev.trivet.proto.log.BucketRecord;
import java.time.Instant;

/** The list of buckets, which two commands print. */
final class BucketTable {
  private BucketTable() {}

  static void print(TrivetClient client, Output output) {
    var buckets = client.blobs().buckets();
    Table table = new Table("BUCKET", "BLOBS", "SIZE", "QUOTA", "CREATED", "OWNER");
    for (BucketRecord bucket : buckets) {
      table.row(
          bucket.getName() + (bucket.getIsUnfinished() ? " (unfinished import)" : ""),
          bucket.getObjectCount(),
          ByteSize.format(
              bucket.getSizeBytes() + bucket.getOldVersionBytes() + bucket.getUploadBytes()),
          Table.limit(bucket.getQuotaBytes()),
          Instant.ofEpochMilli(bucket.getCreatedMillis()),
          bucket.getOwner().isEmpty() ? "-" : bucket.getOwner());
    }
    output.show(
        () -> ListBucketsResponse.newBuilder().addAllBuckets(buckets),
        () -> buckets.stream().map(BucketRecord::getName).toList(),
        () -> table.print(output));
  }
}

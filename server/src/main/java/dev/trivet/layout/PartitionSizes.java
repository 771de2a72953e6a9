package dev.trivet.layout;

import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.objects.ExtentReferences;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.IntToLongFunction;

/**
 * The bytes of each partition's referenced extents: exact for a small partition, and otherwise
 * extrapolated from its first ids. Immutable.
 */
public final class PartitionSizes {
  private static final int SAMPLE = 128;

  /** The two bytes after an id's partition are random, so they tell how far a scan has come. */
  private static final int POSITIONS = 1 << 16;

  private final long[] bytes = new long[Layout.PARTITIONS];

  PartitionSizes(IntToLongFunction sizeOfPartition) {
    Arrays.setAll(bytes, sizeOfPartition);
  }

  /** Reads at most about 33,000 rows. */
  public static PartitionSizes in(Rows rows) {
    return new PartitionSizes(partition -> estimate(rows, partition));
  }

  private static long estimate(Rows rows, int partition) {
    byte[] end = partition + 1 == Layout.PARTITIONS ? null : new byte[] {(byte) (partition + 1)};
    long sum = 0;
    try (Cursor cursor = rows.scan(Table.EXTENT, new byte[] {(byte) partition}, end)) {
      for (int count = 0; cursor.next(); count++) {
        if (count == SAMPLE) {
          double position = ByteBuffer.wrap(cursor.key()).getChar(1) + 0.5;
          return (long) (sum / position * POSITIONS);
        }
        ExtentRecord extent = ExtentReferences.decode(cursor.value());
        sum += extent.getReferences() > 0 ? extent.getSizeBytes() : 0;
      }
    }
    return sum;
  }

  long of(int partition) {
    return bytes[partition];
  }

  long total() {
    return Arrays.stream(bytes).sum();
  }

  long largest() {
    return Arrays.stream(bytes).max().orElseThrow();
  }
}

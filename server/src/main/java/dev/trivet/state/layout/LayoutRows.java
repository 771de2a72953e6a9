package dev.trivet.state.layout;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.proto.layout.LayoutRecord;
import dev.trivet.proto.layout.PartitionRecord;
import dev.trivet.store.Batch;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The keys and values of {@link Table#LAYOUT}. */
final class LayoutRows {
  private static final byte[] HEAD = {'h'};

  private LayoutRows() {}

  static @Nullable LayoutRecord head(Rows rows) {
    byte[] row = rows.get(Table.LAYOUT, HEAD);
    return row == null ? null : parse(LayoutRecord.parser(), row);
  }

  static void putHead(Batch rows, LayoutRecord head) {
    rows.put(Table.LAYOUT, HEAD, head.toByteArray());
  }

  static @Nullable Partition partition(Rows rows, int number) {
    byte[] row = rows.get(Table.LAYOUT, partitionKey(number));
    return row == null ? null : Partition.of(number, parse(PartitionRecord.parser(), row));
  }

  static Partition requirePartition(Rows rows, int number) {
    return Objects.requireNonNull(partition(rows, number), "the layout lacks a partition");
  }

  static void putPartition(Batch rows, int number, PartitionRecord.Builder partition) {
    rows.put(Table.LAYOUT, partitionKey(number), partition.build().toByteArray());
  }

  static String zone(Rows rows, String name) {
    byte[] row = rows.get(Table.LAYOUT, zoneKey(name));
    return row == null ? "" : new String(row, UTF_8);
  }

  static void putZone(Batch rows, String name, String zone) {
    if (!zone.isEmpty()) {
      rows.put(Table.LAYOUT, zoneKey(name), zone.getBytes(UTF_8));
    } else if (!zone(rows, name).isEmpty()) {
      rows.delete(Table.LAYOUT, zoneKey(name));
    }
  }

  private static byte[] partitionKey(int number) {
    return new byte[] {'p', (byte) number};
  }

  private static byte[] zoneKey(String name) {
    return ("z" + name).getBytes(UTF_8);
  }

  private static <T> T parse(Parser<T> parser, byte[] row) {
    try {
      return parser.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("failed to parse a row of the layout", e);
    }
  }
}

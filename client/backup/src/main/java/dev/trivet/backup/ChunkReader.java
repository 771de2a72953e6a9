package dev.trivet.backup;

import static java.util.stream.Collectors.groupingBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.snapshot.SnapshotRow;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Function;

/**
 * Reads the rows of chunks. The keys of a volume's files begin with a number, such as an inode's,
 * and their rows can be looked up by it. Only a few chunks are in memory. Not thread-safe.
 */
final class ChunkReader {
  private static final int CACHED_CHUNKS = 32;

  /**
   * A chunk, and the least and greatest number among its rows of one table; empty if it has none.
   */
  record Span(MetadataFile chunk, long first, long last) {}

  private record Rows(MetadataFile chunk, String table) {}

  private final Function<MetadataFile, byte[]> source;
  private final Map<MetadataFile, Map<String, LongSummaryStatistics>> numbers = new HashMap<>();
  private final SequencedMap<Rows, Map<Long, List<SnapshotRow>>> recent = new LinkedHashMap<>();

  ChunkReader(Function<MetadataFile, byte[]> source) {
    this.source = source;
  }

  RowChunk read(MetadataFile chunk) {
    return parse(source.apply(chunk));
  }

  /** Reads each chunk once, however many backups share it. */
  Span span(MetadataFile chunk, String table) {
    LongSummaryStatistics range =
        numbers
            .computeIfAbsent(chunk, this::numbersIn)
            .getOrDefault(table, new LongSummaryStatistics());
    return new Span(chunk, range.getMin(), range.getMax());
  }

  private Map<String, LongSummaryStatistics> numbersIn(MetadataFile chunk) {
    Map<String, LongSummaryStatistics> byTable = new HashMap<>();
    for (var table : read(chunk).getTablesList()) {
      LongSummaryStatistics range =
          byTable.computeIfAbsent(table.getTable(), _ -> new LongSummaryStatistics());
      table.getRowsList().stream()
          .filter(row -> row.getKey().size() >= Long.BYTES)
          .forEach(row -> range.accept(number(row.getKey())));
    }
    return byTable;
  }

  /** The chunk's rows of a table whose keys begin with a number. */
  List<SnapshotRow> rows(MetadataFile chunk, String table, long number) {
    Rows wanted = new Rows(chunk, table);
    Map<Long, List<SnapshotRow>> byNumber = recent.get(wanted);
    if (byNumber == null) {
      byNumber =
          read(chunk).getTablesList().stream()
              .filter(each -> each.getTable().equals(table))
              .flatMap(each -> each.getRowsList().stream())
              .collect(groupingBy(row -> number(row.getKey())));
    }
    recent.putLast(wanted, byNumber);
    if (recent.size() > CACHED_CHUNKS) {
      recent.pollFirstEntry();
    }
    return byNumber.getOrDefault(number, List.of());
  }

  /** The big-endian number in the first eight bytes. */
  static long number(ByteString bytes) {
    return bytes.asReadOnlyByteBuffer().getLong();
  }

  static RowChunk parse(byte[] chunk) {
    try {
      return RowChunk.parseFrom(chunk);
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.LOCAL_IO.exception("the temporary file of the backup's rows is damaged", e);
    }
  }

  static <T> T value(SnapshotRow row, Parser<T> parser) {
    try {
      return parser.parseFrom(row.getValue());
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception("a row of the backup is malformed", e);
    }
  }
}

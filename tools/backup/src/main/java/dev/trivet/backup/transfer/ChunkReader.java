package dev.trivet.backup.transfer;

import static java.util.stream.Collectors.groupingBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.DiskMap;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.snapshot.SnapshotRow;
import java.nio.ByteBuffer;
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
public final class ChunkReader implements AutoCloseable {
  /** The table of the one row that stands for a chunk which cannot be read. */
  public static final String GAP = "(gap)";

  /** The tables that have spans. The volume's own row has no key, and counts as number 0. */
  public static final List<String> TABLES =
      List.of("inode", "dentry", "slice", "xattr", "volume", GAP);

  private static final int CACHED_CHUNKS = 32;

  /**
   * A chunk, and the least and greatest number among its rows of one table; empty if it has none.
   */
  public record Span(MetadataFile chunk, long first, long last) {}

  private record Rows(MetadataFile chunk, String table) {}

  private final Function<MetadataFile, byte[]> source;

  /** By a chunk's hash: its least and greatest number in each of the tables. */
  private final DiskMap numbers = new DiskMap();

  private Spool spool = new Spool();
  private final SequencedMap<Rows, Map<Long, List<SnapshotRow>>> recent = new LinkedHashMap<>();

  public ChunkReader(Function<MetadataFile, byte[]> source) {
    this.source = source;
  }

  public RowChunk read(MetadataFile chunk) {
    return parse(spool.get(chunk, this::fetch));
  }

  private byte[] fetch(MetadataFile chunk) {
    byte[] payload = source.apply(chunk);
    if (!spool.offer(chunk, payload)) {
      spool.close();
      spool = new Spool();
    }
    return payload;
  }

  @Override
  public void close() {
    numbers.close();
    spool.close();
  }

  /** Reads each chunk once, however many backups share it. */
  public Span span(MetadataFile chunk, String table) {
    ByteString ranges = numbers.get(chunk.getHash());
    if (ranges == null) {
      ranges = numbersIn(read(chunk));
      numbers.put(chunk.getHash(), ranges);
    }
    ByteBuffer range =
        ranges.substring(TABLES.indexOf(table) * 2 * Long.BYTES).asReadOnlyByteBuffer();
    return new Span(chunk, range.getLong(), range.getLong());
  }

  private static ByteString numbersIn(RowChunk chunk) {
    ByteBuffer ranges = ByteBuffer.allocate(TABLES.size() * 2 * Long.BYTES);
    for (String table : TABLES) {
      LongSummaryStatistics range =
          chunk.getTablesList().stream()
              .filter(each -> each.getTable().equals(table))
              .flatMap(each -> each.getRowsList().stream())
              .mapToLong(row -> row.getKey().size() < Long.BYTES ? 0 : DiskMap.number(row.getKey()))
              .summaryStatistics();
      ranges.putLong(range.getMin()).putLong(range.getMax());
    }
    return ByteString.copyFrom(ranges.array());
  }

  /** The chunk's rows of a table whose keys begin with a number. */
  public List<SnapshotRow> rows(MetadataFile chunk, String table, long number) {
    Rows wanted = new Rows(chunk, table);
    Map<Long, List<SnapshotRow>> byNumber = recent.get(wanted);
    if (byNumber == null) {
      byNumber =
          read(chunk).getTablesList().stream()
              .filter(each -> each.getTable().equals(table))
              .flatMap(each -> each.getRowsList().stream())
              .collect(groupingBy(row -> DiskMap.number(row.getKey())));
    }
    recent.putLast(wanted, byNumber);
    if (recent.size() > CACHED_CHUNKS) {
      recent.pollFirstEntry();
    }
    return byNumber.getOrDefault(number, List.of());
  }

  public static RowChunk parse(byte[] chunk) {
    try {
      return RowChunk.parseFrom(chunk);
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.LOCAL_IO.exception("the temporary file of the backup's rows is damaged", e);
    }
  }

  public static <T> T value(SnapshotRow row, Parser<T> parser) {
    try {
      return parser.parseFrom(row.getValue());
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception("a row of the backup is malformed", e);
    }
  }
}

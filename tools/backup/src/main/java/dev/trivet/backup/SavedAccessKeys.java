package dev.trivet.backup;

import com.google.common.collect.EvictingQueue;
import dev.trivet.backup.format.SavedIndex;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.backup.transfer.Spool;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.snapshot.SnapshotRows;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;

/** The S3 access keys in a backup. Only the settings follow them in the cluster's section. */
final class SavedAccessKeys {
  private static final String TABLE = "access-key";
  private static final Set<String> LAST_TABLES = Set.of(TABLE, "settings");

  private SavedAccessKeys() {}

  /** The keys that are valid only for one bucket. Reads the section from its end. */
  static List<AccessKeyRecord> ofBucket(SavedIndex index, Salvage salvage, String bucket) {
    List<AccessKeyRecord> keys = new ArrayList<>();
    for (MetadataFile file : lastChunks(index, salvage).reversed()) {
      List<SnapshotRows> tables = ChunkReader.parse(salvage.rows(file)).getTablesList();
      tables.stream()
          .filter(table -> table.getTable().equals(TABLE))
          .flatMap(table -> table.getRowsList().stream())
          .map(row -> ChunkReader.value(row, AccessKeyRecord.parser()))
          .filter(key -> key.getSettings().getBucket().equals(bucket))
          .forEach(keys::add);
      if (!tables.stream().map(SnapshotRows::getTable).allMatch(LAST_TABLES::contains)) {
        break;
      }
    }
    return keys;
  }

  /** A cluster has at most 5,000 keys, and a chunk has at least one row. */
  private static List<MetadataFile> lastChunks(SavedIndex index, Salvage salvage) {
    Queue<MetadataFile> last = EvictingQueue.create(5_002);
    try (Spool parts = new Spool()) {
      for (SavedSection each : index.sections()) {
        if (each.section().getKind() == Section.Kind.CLUSTER) {
          salvage.parts(each, parts).forEach(part -> last.addAll(part.getChunksList()));
        }
      }
    }
    return List.copyOf(last);
  }

  static RowChunk rowsOf(List<AccessKeyRecord> keys) {
    SnapshotRows.Builder table = SnapshotRows.newBuilder().setTable(TABLE);
    keys.forEach(
        key -> table.addRowsBuilder().setKey(key.getIdBytes()).setValue(key.toByteString()));
    return RowChunk.newBuilder().addTables(table).build();
  }
}

package dev.trivet.state.standby;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.standby.ChunkKeys;
import dev.trivet.proto.standby.ChunkRecord;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The chunks that a standby holds or waits for, and the rows that each one became. With these an
 * update needs no earlier backup from the repository.
 */
final class ChunkTable {
  private static final int ID_BYTES = 32;
  private static final byte RECORD = 'c';
  private static final byte KEYS = 'k';

  private final Batch rows;

  ChunkTable(Batch rows) {
    this.rows = rows;
  }

  @Nullable ChunkRecord find(ByteString id) {
    if (id.size() != ID_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a chunk's id has 32 bytes, got " + id.size());
    }
    byte[] row = rows.get(Table.STANDBY, key(RECORD, id));
    return row == null ? null : StandbyState.parse(ChunkRecord.parser(), row);
  }

  void put(ByteString id, ChunkRecord.Builder record) {
    rows.put(Table.STANDBY, key(RECORD, id), record.build().toByteArray());
  }

  void putKeys(ByteString id, ChunkKeys keys) {
    rows.put(Table.STANDBY, key(KEYS, id), keys.toByteArray());
  }

  /** Returns the addresses of the chunk's rows. */
  List<ByteString> remove(ByteString id) {
    byte[] keys = rows.get(Table.STANDBY, key(KEYS, id));
    rows.delete(Table.STANDBY, key(RECORD, id));
    rows.delete(Table.STANDBY, key(KEYS, id));
    return keys == null ? List.of() : StandbyState.parse(ChunkKeys.parser(), keys).getKeysList();
  }

  /** The records from an id on. */
  Cursor scan(ByteString from) {
    return rows.scan(Table.STANDBY, key(RECORD, from), new byte[] {RECORD + 1});
  }

  static ByteString idAt(Cursor cursor) {
    return ByteString.copyFrom(cursor.key(), 1, ID_BYTES);
  }

  private static byte[] key(byte kind, ByteString id) {
    return ByteBuffer.allocate(1 + id.size()).put(kind).put(id.toByteArray()).array();
  }
}

package dev.trivet.state.keys;

import com.google.protobuf.ByteString;
import dev.trivet.proto.etcd.CompactionRequest;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.state.Applied;
import dev.trivet.state.StateMachine;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import dev.trivet.store.Table;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** A state machine on a store of its own, to which keys are written one by one. */
final class KeyNode implements AutoCloseable {
  /** Revision and place in it. */
  private static final int BARE_ROW_BYTES = 12;

  private final Store store;
  private final StateMachine machine;
  private long index;

  KeyNode(Path folder) {
    store = Store.open(folder, StoreOptions.DEFAULT);
    machine = new StateMachine(store, _ -> true);
    // A leader's commands are rejected until it has taken leadership.
    apply(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()).build());
  }

  @Override
  public void close() {
    store.close();
  }

  ReadView view() {
    return store.view();
  }

  long hash() {
    return store.stateHash();
  }

  Applied apply(List<Command> entry) {
    return machine.apply(new LogPosition(1, index++), 1, entry);
  }

  private void apply(Command command) {
    var _ = machine.apply(new LogPosition(1, index++), index, List.of(command));
  }

  void put(String key) {
    apply(
        Command.newBuilder()
            .setPut(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFromUtf8("value")))
            .build());
  }

  void delete(String key) {
    apply(
        Command.newBuilder()
            .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
            .build());
  }

  /** Compacts, and leaves what that gave up to be removed. */
  void giveUp(long revision) {
    apply(
        Command.newBuilder()
            .setCompact(CompactionRequest.newBuilder().setRevision(revision))
            .build());
  }

  /** Compacts, as the leader sees to it: until nothing is left to be removed. */
  void compact(long revision) {
    giveUp(revision);
    while (hasBacklog()) {
      step();
    }
  }

  /** What the leader proposes whenever something is due. */
  void step() {
    apply(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(1)).build());
  }

  /** Makes all rows of the past what an earlier version of this program left. */
  void makeOld() {
    Batch batch = store.begin();
    try (Cursor cursor = batch.scan(Table.REVISIONS, new byte[0], null)) {
      while (cursor.next()) {
        byte[] bare = Arrays.copyOf(cursor.key(), BARE_ROW_BYTES);
        batch.delete(Table.REVISIONS, cursor.key());
        batch.put(Table.REVISIONS, bare, cursor.value());
      }
    }
    SavedKeys.history(
        batch,
        (row, version) -> {
          KeyRow saved = KeyRow.of(version);
          byte[] old = saved.isTombstone() ? KeyRow.tombstone(saved.mod(), 0).bytes() : version;
          batch.put(Table.HISTORY, row, old);
        });
    try (Cursor cursor = batch.scan(Table.VERSION, new byte[0], null)) {
      while (cursor.next()) {
        batch.delete(Table.VERSION, cursor.key());
      }
    }
    store.commit(batch, new LogPosition(1, index++));
  }

  private boolean hasBacklog() {
    try (ReadView view = store.view()) {
      return KeyQueries.hasCompactionBacklog(view);
    }
  }

  long revision() {
    try (ReadView view = store.view()) {
      return Counter.REVISION.in(view);
    }
  }
}

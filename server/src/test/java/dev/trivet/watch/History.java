package dev.trivet.watch;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.state.Applied;
import dev.trivet.state.entry.Change.KeysChanged;
import dev.trivet.store.LogPosition;
import dev.trivet.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Every revision in memory, as the store would have it. */
final class History implements EventSource {
  static final int KEYS = 4;

  private final List<KeysChanged> changes = new ArrayList<>();
  private long compacted;
  private int reads;
  private boolean isBroken;

  synchronized void breakReads() {
    isBroken = true;
  }

  synchronized int reads() {
    return reads;
  }

  synchronized Applied append(Random random) {
    long revision = currentRevision() + 1;
    List<Event> events = new ArrayList<>();
    for (int i = 0; i <= random.nextInt(3); i++) {
      KeyValue.Builder kv =
          KeyValue.newBuilder()
              .setKey(ByteString.copyFromUtf8("k" + random.nextInt(KEYS)))
              .setModRevision(revision)
              .setVersion(i);
      events.add(Event.newBuilder().setKv(kv).build());
    }
    KeysChanged change = new KeysChanged(revision, events);
    changes.add(change);
    return new Applied(new LogPosition(1, revision), List.of(), List.of(change));
  }

  synchronized void compact(long revision) {
    compacted = revision;
  }

  synchronized List<KeysChanged> expected(long from, long to, Interest interest) {
    return changes.stream()
        .filter(change -> change.revision() >= from && change.revision() <= to)
        .map(
            c -> new KeysChanged(c.revision(), c.events().stream().filter(interest::isIn).toList()))
        .filter(change -> !change.events().isEmpty())
        .toList();
  }

  /** Some revisions come in pieces. */
  @Override
  public synchronized List<KeysChanged> read(long fromRevision, int fromSub, int maxEvents) {
    if (fromRevision < compacted) {
      throw ErrorCode.COMPACTED.exception();
    }
    if (isBroken) {
      throw new StoreException("the disk is gone");
    }
    reads++;
    // The first change has revision 2.
    int from = Math.clamp(fromRevision - 2, 0, changes.size());
    List<KeysChanged> read = new ArrayList<>();
    for (KeysChanged change : changes.subList(from, Math.min(from + 7, changes.size()))) {
      int done = read.isEmpty() ? fromSub : 0;
      List<Event> left = change.events().subList(done, change.events().size());
      int piece = 1 + reads % 2;
      if (left.size() > piece && change.revision() % 3 == 0) {
        read.add(new KeysChanged(change.revision(), done, false, left.subList(0, piece)));
        return read;
      }
      read.add(new KeysChanged(change.revision(), done, true, left));
    }
    return read;
  }

  @Override
  public long endOfGap(long revision) {
    return revision - 1;
  }

  @Override
  public synchronized long compactedRevision() {
    return compacted;
  }

  @Override
  public synchronized long currentRevision() {
    return changes.size() + 1L;
  }
}

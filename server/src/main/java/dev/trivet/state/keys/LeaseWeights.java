package dev.trivet.state.keys;

import com.google.common.primitives.Longs;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.LeaseRecord;
import dev.trivet.store.Batch;
import dev.trivet.store.Table;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One command's changes to the {@linkplain KeyLimits weight} of the keys of leases. Keys that were
 * attached below feature level 11 were not counted, so a lease's figure is at most the true one.
 */
final class LeaseWeights {
  private final Batch rows;
  private final Map<Long, Long> changes = new TreeMap<>();

  LeaseWeights(Batch rows) {
    this.rows = rows;
  }

  /**
   * Counts a change of a key, before it is written.
   *
   * @param now null for a deletion
   * @throws dev.trivet.errors.TrivetException TOO_MANY_KEYS if the key's new lease is full
   */
  void count(byte[] key, @Nullable KeyRow before, @Nullable KeyRow now) {
    if (before != null && before.lease() != 0 && KeyLimits.areEnabled(rows)) {
      changes.merge(before.lease(), -KeyLimits.weightOf(key, before), Long::sum);
    }
    if (now == null || now.lease() == 0 || !KeyLimits.areEnabled(rows)) {
      return;
    }
    long change = changes.merge(now.lease(), KeyLimits.weightOf(key, now), Long::sum);
    if (change > 0 && find(now.lease()).getKeyWeight() + change > KeyLimits.MAX_WEIGHT) {
      throw ErrorCode.TOO_MANY_KEYS.exception(
          "a lease has at most " + KeyLimits.MAX_TEXT + ": grant another lease for further keys");
    }
  }

  void store() {
    changes.forEach((id, change) -> {
      LeaseRecord lease = find(id);
      long weight = Math.max(0, lease.getKeyWeight() + change);
      if (weight != lease.getKeyWeight() && lease.getTtlSeconds() != 0) {
        byte[] row = lease.toBuilder().setKeyWeight(weight).build().toByteArray();
        rows.put(Table.LEASE, Longs.toByteArray(id), row);
      }
    });
  }

  /** The default instance if there is none, as for a restored key that has outlived its lease. */
  private LeaseRecord find(long id) {
    byte[] row = rows.get(Table.LEASE, Longs.toByteArray(id));
    try {
      return row == null ? LeaseRecord.getDefaultInstance() : LeaseRecord.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a lease's row cannot be read", e);
    }
  }
}

package dev.trivet.files.queue;

import dev.trivet.proto.journal.JournalRecord;
import java.util.Arrays;
import java.util.List;

/** Counts the holders' acknowledgements for one epoch. Not thread-safe. */
final class AppendQuorum {
  private final long epoch;
  private final List<Long> holders;
  private final long[] acknowledged;
  private long durable;

  AppendQuorum(JournalRecord journal) {
    this.epoch = journal.getEpoch();
    this.holders = List.copyOf(journal.getHoldersList());
    this.acknowledged = new long[holders.size()];
  }

  long epoch() {
    return epoch;
  }

  List<Long> holders() {
    return holders;
  }

  int majority() {
    return holders.size() / 2 + 1;
  }

  /** The entries up to this one are on a majority of the holders' disks, or committed. */
  long durable() {
    return durable;
  }

  /** The last entry that a holder need not be sent, given the last that is applied. */
  long position(long holder, long applied) {
    return Math.max(applied, acknowledged[holders.indexOf(holder)]);
  }

  /** Ignores the late response to an append of an earlier epoch. */
  void acknowledge(long holder, long ofEpoch, long last) {
    if (ofEpoch == epoch) {
      acknowledged[holders.indexOf(holder)] = last;
      long[] sorted = acknowledged.clone();
      Arrays.sort(sorted);
      durable = Math.max(durable, sorted[sorted.length - majority()]);
    }
  }

  /** After a failure the holder may have restarted, and needs all entries that are not applied. */
  void reset(long holder) {
    acknowledged[holders.indexOf(holder)] = 0;
  }
}

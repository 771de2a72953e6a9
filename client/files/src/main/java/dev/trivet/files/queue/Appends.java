package dev.trivet.files.queue;

import static com.google.common.base.Preconditions.checkState;

import com.google.protobuf.ByteString;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalRecord;
import java.util.List;

/** Builds the requests that carry entries to a journal's holders. */
final class Appends {
  private static final int MAX_BYTES = 120 << 10;

  /** About the most that a slice takes, without inline data. */
  private static final int SLICE_BYTES = 50;

  private Appends() {}

  /** The entries before the first one that can only be committed through Raft. */
  static List<QueuedChange> replicable(JournalRecord journal, List<QueuedChange> entries) {
    int count = 0;
    while (count < entries.size() && entries.get(count).isReplicable(journal)) {
      count++;
    }
    return entries.subList(0, count);
  }

  /** An append of as many as fit of the replicable entries that directly follow {@code after}. */
  static JournalAppend of(JournalRecord journal, long after, List<QueuedChange> entries) {
    JournalAppend.Builder append =
        JournalAppend.newBuilder()
            .setVolumeId(journal.getVolumeId())
            .setSessionId(journal.getSessionId())
            .setEpoch(journal.getEpoch())
            .setFirst(after + 1)
            .setFollowsCommit(journal.hasExtentTerms() && after <= journal.getApplied());
    long bytes = 0;
    for (QueuedChange entry : entries) {
      if (bytes > 0
          && bytes + entry.inlineBytes() + (long) SLICE_BYTES * entry.rangeCount() > MAX_BYTES) {
        break;
      }
      checkState(
          entry.sequence == after + 1 + append.getEntriesCount(),
          "entry %s is sent under another number",
          entry.sequence);
      ByteString encoded = entry.encode();
      append.addEntries(encoded);
      bytes += encoded.size();
    }
    return append.build();
  }
}

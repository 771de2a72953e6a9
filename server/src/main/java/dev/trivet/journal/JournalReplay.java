package dev.trivet.journal;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.journal.JournalCommand;
import dev.trivet.proto.journal.JournalOperations;
import dev.trivet.proto.journal.JournalPosition;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import dev.trivet.proto.journal.ReplayJournal;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Refusal;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a sealed journal one step towards its close, given its holders' tails. It keeps no state,
 * and apply ignores a step from an outdated position, so any leader can continue at any time.
 *
 * <p>An entry's number identifies its content, so one holder is enough to replay it. To close the
 * journal, enough holders must report the end that every majority includes one of them.
 */
public final class JournalReplay {
  private static final Logger LOG = LoggerFactory.getLogger(JournalReplay.class);

  /** Holders do not look into entries, and unknown fields must not reach the log. */
  private static final Parser<JournalOperations> ENTRY =
      DiscardUnknownFieldsParser.wrap(JournalOperations.parser());

  /** Bounds a command's work in apply, as a mount does for its checkpoints. */
  private static final int MAX_EXTENT_SLICES = 512;

  private final Function<JournalCommand, Outcome> commit;
  private final Predicate<List<Slice>> areStored;
  private final LongAdder replayedEntries = new LongAdder();
  private final LongAdder incomplete = new LongAdder();

  /**
   * @param commit applies a command; may block, and throws if the outcome is unknown
   * @param areStored whether the slices' extents are known to exist; may block
   */
  public JournalReplay(Function<JournalCommand, Outcome> commit, Predicate<List<Slice>> areStored) {
    this.areStored = areStored;
    this.commit = commit;
  }

  public static JournalPosition positionOf(JournalRecord journal) {
    return JournalPosition.newBuilder()
        .setVolumeId(journal.getVolumeId())
        .setEpoch(journal.getEpoch())
        .setApplied(journal.getApplied())
        .build();
  }

  static boolean hasEntries(Collection<JournalTail> tails) {
    return tails.stream().anyMatch(tail -> tail.getEntriesCount() > 0);
  }

  /** Whether the tails prove that no majority has acknowledged a further entry. */
  static boolean isAtEnd(JournalRecord journal, Collection<JournalTail> tails) {
    return 2 * tails.stream().filter(JournalTail::getIsEnd).count() >= journal.getHoldersCount();
  }

  /**
   * Replays entries or closes the journal.
   *
   * @param tails at the journal's position; at most one from each holder
   * @return false if no progress is possible now
   */
  public boolean step(JournalRecord journal, Collection<JournalTail> tails) {
    if (hasEntries(tails)) {
      List<ByteString> entries =
          Collections.max(tails, Comparator.comparingInt(JournalTail::getEntriesCount))
              .getEntriesList();
      int count = journal.hasExtentTerms() ? countReplayable(entries) : entries.size();
      if (count > 0) {
        return replay(journal, entries.subList(0, count));
      }
      // A node may return with the extent. Only an operator gives up the fsyncs that follow it.
      if (!journal.getIsForced()) {
        return false;
      }
      abandon(journal, "the next entry names an extent that no reachable node stores");
    } else if (isAtEnd(journal, tails)) {
      close(journal);
    } else if (journal.getIsForced()) {
      abandon(journal, "an operator has forced the close");
    } else {
      return false;
    }
    return true;
  }

  /** How many of the first entries have their extents and fit in one command. */
  private int countReplayable(List<ByteString> entries) {
    int count = 0;
    int sliceCount = 0;
    for (ByteString entry : entries) {
      List<Slice> slices = extentSlices(entry);
      sliceCount += slices.size();
      if ((count > 0 && sliceCount > MAX_EXTENT_SLICES)
          || (!slices.isEmpty() && !areStored.test(slices))) {
        break;
      }
      count++;
    }
    return count;
  }

  private static List<Slice> extentSlices(ByteString entry) {
    try {
      return NamedExtents.slices(ENTRY.parseFrom(entry).getOperationsList());
    } catch (InvalidProtocolBufferException _) {
      // The replay reports it.
      return List.of();
    }
  }

  private boolean replay(JournalRecord journal, List<ByteString> entries) {
    Refusal rejection = tryReplay(journal, entries);
    if (rejection == null) {
      replayedEntries.add(entries.size());
    } else if (rejection.getCode().equals(ErrorCode.TOO_MANY_REQUESTS.name())) {
      // The volume has other work to finish first.
      return false;
    } else if (entries.size() > 1) {
      return replay(journal, entries.subList(0, entries.size() / 2));
    } else if (rejection.getCode().equals(ErrorCode.QUOTA_EXCEEDED.name())
        && !journal.getIsForced()) {
      // An operator can raise the quota.
      return false;
    } else {
      abandon(journal, "the next entry was rejected: " + rejection.getMessage());
    }
    return true;
  }

  private @Nullable Refusal tryReplay(JournalRecord journal, List<ByteString> entries) {
    ReplayJournal.Builder replay = ReplayJournal.newBuilder().setPosition(positionOf(journal));
    try {
      for (ByteString entry : entries) {
        replay.addEntries(ENTRY.parseFrom(entry));
      }
    } catch (InvalidProtocolBufferException _) {
      return Refusal.newBuilder().setMessage("it cannot be parsed").build();
    }
    Outcome outcome = commit.apply(JournalCommand.newBuilder().setReplay(replay).build());
    return outcome.hasRefusal() ? outcome.getRefusal() : null;
  }

  private void abandon(JournalRecord journal, String reason) {
    incomplete.increment();
    LOG.error(
        getMarker("JournalReplay.incomplete"),
        "closing the journal of volume id {} after entry {}, so its last fsyncs may be lost: {}",
        journal.getVolumeId(),
        journal.getApplied(),
        reason);
    close(journal);
  }

  private void close(JournalRecord journal) {
    var _ = commit.apply(JournalCommand.newBuilder().setClose(positionOf(journal)).build());
  }

  /** How many entries this node has committed for replay since its start. */
  public long replayedEntryCount() {
    return replayedEntries.sum();
  }

  /** How many journals this node has closed although entries may be missing. */
  public long incompleteCount() {
    return incomplete.sum();
  }
}

package dev.trivet.journal;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.journal.JournalCommand;
import dev.trivet.proto.journal.JournalHoldersGrpc;
import dev.trivet.proto.journal.JournalPosition;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.store.StoreException;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's work on journals: it seals those that are idle or old, or whose holders are no
 * longer the voters, and replays and closes all sealed ones.
 *
 * <p>Owns the threads {@code journal-recovery}. A journal that cannot be closed occupies one only
 * for an attempt, so it does not hold up the others.
 */
public final class JournalRecovery implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(JournalRecovery.class);

  /** Shorter than a session, so a lost mount's journal is closed before its volume is needed. */
  private static final long IDLE_MILLIS = 8_000;

  /**
   * Nodes keep all abandoned uploads that an unclosed journal might name, so its age is limited.
   */
  private static final long MAX_AGE_MILLIS = 30 * 60_000;

  private static final Duration RESPONSE_LIMIT = Duration.ofSeconds(5);

  /** The wait for the remaining holders: one may have an entry that was damaged on another. */
  private static final Duration GRACE = Duration.ofMillis(200);

  private static final Duration BACKOFF = Duration.ofMillis(200);
  private static final int THREADS = 4;

  private final CommandLog log;
  private final PeerNetwork peers;
  private final Supplier<AppliedJournals> applied;
  private final HolderService local;
  private final RecoveryDelays delays = new RecoveryDelays(System::nanoTime);
  private final JournalReplay replay;

  /** The epochs that are queued or being worked on. */
  private final Set<Long> active = ConcurrentHashMap.newKeySet();

  private final ExecutorService threads =
      Executors.newFixedThreadPool(
          THREADS, Thread.ofPlatform().name("journal-recovery-", 0).daemon().factory());

  public JournalRecovery(
      CommandLog log,
      PeerNetwork peers,
      Supplier<AppliedJournals> applied,
      HolderService local,
      NamedExtents extents) {
    this(log, peers, applied, local, extents::areStored);
  }

  private JournalRecovery(
      CommandLog log,
      PeerNetwork peers,
      Supplier<AppliedJournals> applied,
      HolderService local,
      Predicate<List<Slice>> areStored) {
    this.log = log;
    this.peers = peers;
    this.applied = applied;
    this.local = local;
    this.replay = new JournalReplay(this::commit, areStored);
  }

  public JournalReplay replay() {
    return replay;
  }

  /** Starts the work that is due at this log time. Call it often, on the leader. */
  public void round(long nowMillis, List<Member> voters) {
    Set<Long> voterIds = voters.stream().map(Member::id).collect(Collectors.toSet());
    delays.retain(applied.get().unclosed().values());
    for (JournalRecord journal : applied.get().unclosed().values()) {
      boolean isDue =
          journal.getState() == JournalRecord.State.SEALED
              || nowMillis - journal.getUpdatedMillis() > IDLE_MILLIS
              || isOld(journal, nowMillis)
              || !voterIds.equals(Set.copyOf(journal.getHoldersList()));
      if (isDue && !delays.isBackingOff(journal) && active.add(journal.getEpoch())) {
        threads.execute(() -> recover(journal.getVolumeId(), journal.getEpoch()));
      }
    }
  }

  /** A journal from before an upgrade is replaced too, by one that may name extents. */
  private static boolean isOld(JournalRecord journal, long nowMillis) {
    return !journal.hasExtentTerms()
        || nowMillis - journal.getExtentTerms().getOpenedMillis() > MAX_AGE_MILLIS;
  }

  private void recover(long volumeId, long epoch) {
    try {
      JournalRecord journal;
      while (log.leadership().isSelf() && (journal = applied.get().find(volumeId, epoch)) != null) {
        if (journal.getState() == JournalRecord.State.OPEN) {
          var _ = commit(JournalBarrier.seal(journal, /* force= */ false));
        } else if (!step(journal)) {
          Thread.sleep(BACKOFF);
          return;
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (TrivetException | StoreException e) {
      LOG.debug("the next round continues with epoch {}", epoch, e);
    } finally {
      active.remove(epoch);
    }
  }

  private boolean step(JournalRecord journal) throws InterruptedException {
    List<JournalTail> tails =
        tails(journal).stream().map(tail -> delays.worthReplaying(journal, tail)).toList();
    if (RecoveryDelays.isDoubtful(journal, tails)) {
      if (delays.awaitsAbsentHolder(journal)) {
        return false;
      }
      LOG.warn(
          getMarker("JournalRecovery.torn-end"),
          "taking the last journal record of volume id {} for a torn write, which an absent node could not confirm",
          journal.getVolumeId());
    }
    return replay.step(journal, tails);
  }

  /** Asks all holders, and returns as soon as the responses allow a step. */
  private List<JournalTail> tails(JournalRecord journal) throws InterruptedException {
    JournalPosition position = JournalReplay.positionOf(journal);
    List<JournalTail> tails = new ArrayList<>();
    if (journal.getHoldersList().contains(peers.self().id())) {
      tails.add(orUnknown(() -> local.tail(position)));
    }
    if (JournalReplay.hasEntries(tails)) {
      return tails;
    }
    List<Member> others =
        peers.others().stream()
            .filter(member -> journal.getHoldersList().contains(member.id()))
            .toList();
    BlockingQueue<JournalTail> responses = new LinkedBlockingQueue<>();
    others.forEach(member ->
        Thread.startVirtualThread(
            () -> responses.add(orUnknown(() -> readTail(member, position)))));
    for (int count = 0; count < others.size() && !JournalReplay.hasEntries(tails); count++) {
      Duration limit = JournalReplay.isAtEnd(journal, tails) ? GRACE : RESPONSE_LIMIT;
      JournalTail tail = responses.poll(limit.toNanos(), TimeUnit.NANOSECONDS);
      if (tail == null) {
        break;
      }
      tails.add(tail);
    }
    return tails;
  }

  private JournalTail readTail(Member holder, JournalPosition position) {
    return JournalHoldersGrpc.newBlockingStub(peers.channel(holder))
        .withDeadlineAfter(RESPONSE_LIMIT)
        .readTail(position);
  }

  private static JournalTail orUnknown(Supplier<JournalTail> request) {
    try {
      return request.get();
    } catch (TrivetException | StatusRuntimeException e) {
      LOG.debug("a holder reported no tail", e);
      return JournalTail.getDefaultInstance();
    }
  }

  private Outcome commit(JournalCommand command) {
    Outcome outcome =
        JournalBarrier.await(log.propose(Command.newBuilder().setJournal(command).build()))
            .outcome();
    delays.noteOutcome(command, outcome);
    return outcome;
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}

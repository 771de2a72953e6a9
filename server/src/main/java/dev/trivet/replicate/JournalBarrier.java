package dev.trivet.replicate;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.journal.JournalCommand;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.SealAllJournals;
import dev.trivet.proto.journal.SealJournal;
import dev.trivet.proto.log.Command;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Waits until this node's store contains what mounts have fsynced to their journals. It seals the
 * journals, and the leader replays and closes them. Blocking and thread-safe.
 */
public final class JournalBarrier {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(7);
  private static final Duration POLL = Duration.ofMillis(50);
  private static final JournalCommand SEAL_ALL =
      JournalCommand.newBuilder().setSealAll(SealAllJournals.getDefaultInstance()).build();

  private final CommandLog log;
  private final Store store;

  public JournalBarrier(CommandLog log, Store store) {
    this.log = log;
    this.store = store;
  }

  /** The command that seals a journal. */
  public static JournalCommand seal(JournalRecord journal, boolean force) {
    return JournalCommand.newBuilder()
        .setSeal(
            SealJournal.newBuilder()
                .setVolumeId(journal.getVolumeId())
                .setEpoch(journal.getEpoch())
                .setForce(force))
        .build();
  }

  /** Closes journals that this node's store has shown. Their mounts may open others at once. */
  public void close(List<JournalRecord> journals) {
    for (JournalRecord journal : journals) {
      if (journal.getState() == JournalRecord.State.OPEN) {
        propose(seal(journal, /* force= */ false));
      }
    }
    long began = System.nanoTime();
    journals.forEach(journal -> awaitClosed(journal, began));
  }

  private void awaitClosed(JournalRecord journal, long began) {
    while (true) {
      try (ReadView view = store.view()) {
        JournalRecord current = Journals.unclosed(view, journal.getVolumeId(), journal.getEpoch());
        if (current == null) {
          return;
        }
        requireTimeLeft(began, view, current);
      }
      pause();
    }
  }

  /** Reads a linearizable view in which all journals are closed. */
  public void readClosed(Consumer<ReadView> reader) {
    long began = System.nanoTime();
    while (true) {
      var _ = await(log.readBarrier());
      try (ReadView view = store.view()) {
        List<JournalRecord> unclosed = Journals.unclosed(view);
        if (unclosed.isEmpty()) {
          reader.accept(view);
          return;
        }
        requireTimeLeft(began, view, unclosed.getFirst());
      }
      // Repeated, to keep those closed that are finished first.
      propose(SEAL_ALL);
      pause();
    }
  }

  /**
   * Closes all journals. Every later one has holders that were voters at this call or afterwards.
   */
  public void closeAll() {
    propose(SEAL_ALL);
    readClosed(_ -> {});
  }

  private void propose(JournalCommand command) {
    var _ = await(log.propose(Command.newBuilder().setJournal(command).build()));
  }

  private static void requireTimeLeft(long beganNanos, Rows rows, JournalRecord journal) {
    if (System.nanoTime() - beganNanos > LIMIT.toNanos()) {
      throw Journals.waiting(
          Objects.requireNonNull(VolumeQueries.volume(rows, journal.getVolumeId())).getName());
    }
  }

  private static void pause() {
    try {
      Thread.sleep(POLL);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /** Waits for a barrier or a journal's command. Both can be repeated, whatever the failure. */
  public static <T> T await(CompletableFuture<T> request) {
    try {
      return request.get(REQUEST_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw ErrorCode.NO_LEADER.exception(ErrorCode.NO_LEADER.text(), e);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private static TrivetException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return ErrorCode.STOPPING.exception("interrupted while waiting for a journal", cause);
  }
}

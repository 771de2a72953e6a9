package dev.trivet.node;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import dev.trivet.duties.Duty;
import dev.trivet.duties.Progress;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.DiskSpace;
import dev.trivet.proto.erasure.ErasureCommand;
import dev.trivet.proto.erasure.ErasureRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.peer.ObserveNodeResponse;
import dev.trivet.replicate.LogPurge;
import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.replicate.server.Replica;
import dev.trivet.state.objects.Erasures;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Removes deleted inline data from this node's files: every six days, and after each erasure that
 * an operator has requested.
 *
 * <p>A run rewrites the store's tables of content, wipes the journal's segments, and then has the
 * earlier log and checkpoints removed. A restart begins it again. Confined to the duty's thread,
 * except for {@link #addTo}.
 *
 * <p>Ratis closes a log segment only when it is full, so the node of a quiet cluster fills it with
 * commands that have no effect.
 */
final class PurgeDuty {
  private static final Duration INTERVAL = Duration.ofDays(6);

  /** For so long a regular run leaves it to clients' writes to displace the old log. */
  private static final Duration TIMEOUT = Duration.ofHours(1);

  /** A run that takes longer counts as failing. A backup or a blocked journal can hold it up. */
  private static final Duration LONGEST_RUN = Duration.ofHours(12);

  private static final Duration LONGEST_COMPACTION = Duration.ofHours(1);
  private static final Duration POLL = Duration.ofSeconds(1);

  /** Requests are in vain while a snapshot is being sent to another member. */
  private static final Duration LONGEST_SNAPSHOT_PAUSE = Duration.ofSeconds(8);

  /** Finding out that the tables do not fit can mean reading them. */
  private static final Duration SPACE_RETRY = Duration.ofMinutes(10);

  private static final long MIN_SPARE_BYTES = 16 << 20;
  private static final int PADDING_BYTES = 256 << 10;
  private static final long PROPOSAL_SECONDS = 10;
  private static final byte[] KEY = "purge".getBytes(US_ASCII);

  private final Replica replica;
  private final Store store;
  private final JournalDuties journals;
  private final DiskSpace disk;
  private final long memberId;
  private final LongSupplier wallMillis;
  private final Progress progress = new Progress();
  private final Duty duty =
      Duty.named("purge", Schedule.every(POLL)).showing(progress).paced(this::step);

  private @Nullable Run run;
  private volatile long purgedErasure;

  /** The erasure whose run has found no room for the rewritten tables; 0 if there is none. */
  private volatile long crampedErasure;

  /**
   * The node-local row of the last complete run. A received snapshot brings that of its sender.
   *
   * @param erasure the last erasure that was requested before the run
   */
  private record Done(long memberId, long erasure, long beganMillis) {
    static Done parse(byte[] row) {
      ByteBuffer fields = ByteBuffer.wrap(row);
      return new Done(fields.getLong(), fields.getLong(), fields.getLong());
    }

    byte[] toRow() {
      return ByteBuffer.allocate(3 * Long.BYTES)
          .putLong(memberId)
          .putLong(erasure)
          .putLong(beganMillis)
          .array();
    }
  }

  private static final class Run {
    final Done result;
    final long beganNanos = System.nanoTime();
    long rewritesAtNanos = beganNanos;
    Duration snapshotPause = POLL.dividedBy(4);

    /** Null until the tables are rewritten. */
    @Nullable LogPurge log;

    Run(Done result) {
      this.result = result;
    }
  }

  PurgeDuty(
      Replica replica,
      Store store,
      JournalDuties journals,
      DiskSpace disk,
      long memberId,
      LongSupplier wallMillis) {
    this.replica = replica;
    this.store = store;
    this.journals = journals;
    this.disk = disk;
    this.memberId = memberId;
    this.wallMillis = wallMillis;
  }

  Duty duty() {
    return duty;
  }

  /** Thread-safe. */
  void addTo(ObserveNodeResponse.Builder report) {
    report.setPurgedErasure(purgedErasure).setErasureWithoutRoom(crampedErasure);
  }

  /** Returns the pause before the next step. */
  private Duration step()
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    ErasureRecord erasure;
    byte[] row;
    try (ReadView view = store.view()) {
      erasure = Erasures.last(view);
      row = view.get(Table.LOCAL, KEY);
    }
    Done done = adopt(row);
    purgedErasure = done.erasure();
    long requested = Erasures.isRewriting(erasure) ? done.erasure() : erasure.getNumber();
    // A clock that was set back must not put the next run off.
    Duration age = Duration.ofMillis(Math.abs(wallMillis.getAsLong() - done.beganMillis()));
    Run current = run;
    if (current == null
        ? requested > done.erasure() || age.compareTo(INTERVAL) >= 0
        : requested > current.result.erasure()) {
      journals.beginWipe();
      current = new Run(new Done(memberId, requested, wallMillis.getAsLong()));
      run = current;
    }
    if (current == null) {
      return POLL;
    }
    boolean isUrgent =
        current.result.erasure() > done.erasure() || age.compareTo(INTERVAL.plus(TIMEOUT)) >= 0;
    Duration pause = advance(current, isUrgent);
    if (run != null && System.nanoTime() - current.beganNanos > LONGEST_RUN.toNanos()) {
      throw ErrorCode.PRECONDITION_FAILED.exception(
          "a long read, a blocked journal or a snapshot transfer still holds deleted data");
    }
    return pause;
  }

  /** Another member's row came with its files, which a run in progress has not rewritten. */
  private Done adopt(byte @Nullable [] row) {
    Done stored = row == null ? null : Done.parse(row);
    if (stored != null && stored.memberId() == memberId) {
      return stored;
    }
    run = null;
    Done own =
        new Done(memberId, 0, stored == null ? wallMillis.getAsLong() : stored.beganMillis());
    store.putLocal(Table.LOCAL, KEY, own.toRow());
    return own;
  }

  private Duration advance(Run current, boolean isUrgent)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    boolean isWiped = journals.wipe();
    LogPurge log = current.log;
    if (log == null) {
      rewriteTables(current);
      return Duration.ZERO;
    }
    LogPurge.Need need = log.advance();
    if (need == LogPurge.Need.NOTHING && isWiped) {
      store.putLocal(Table.LOCAL, KEY, current.result.toRow());
      purgedErasure = current.result.erasure();
      run = null;
    } else if (need == LogPurge.Need.BYTES && isUrgent) {
      pad(PADDING_BYTES);
      return Duration.ZERO;
    } else if (need == LogPurge.Need.SNAPSHOT && isUrgent) {
      long retained = ReplicaTimings.DEFAULT.minRetainedEntries();
      // A snapshot is written only after a new entry.
      do {
        pad(0);
      } while (replica.committedIndex() <= log.lastIndex() + retained);
      log.requestSnapshot();
      Duration pause = current.snapshotPause;
      if (pause.compareTo(LONGEST_SNAPSHOT_PAUSE) < 0) {
        current.snapshotPause = pause.multipliedBy(2);
      }
      return pause;
    }
    return POLL;
  }

  private void rewriteTables(Run current) {
    if (System.nanoTime() - current.rewritesAtNanos >= 0) {
      progress.allow(LONGEST_COMPACTION);
      long spareBytes = Math.max(MIN_SPARE_BYTES, disk.room().aboveSoftLimit());
      Store.Purge result = store.purgeContent(spareBytes);
      crampedErasure = result == Store.Purge.NO_ROOM ? current.result.erasure() : 0;
      if (result == Store.Purge.DONE) {
        current.log = replica.purgeLog(store.applied().index());
      }
      if (result != Store.Purge.NO_ROOM) {
        return;
      }
      current.rewritesAtNanos = System.nanoTime() + SPACE_RETRY.toNanos();
    }
    throw ErrorCode.NO_SPACE.exception(
        "the disk has no room to rewrite the store without its deleted data");
  }

  /** Even a rejected command takes its place in the log. */
  private void pad(int bytes) throws InterruptedException, ExecutionException, TimeoutException {
    ErasureCommand.Builder padding =
        ErasureCommand.newBuilder().setPadding(ByteString.copyFrom(new byte[bytes]));
    var _ =
        replica
            .propose(Command.newBuilder().setErasure(padding).build())
            .get(PROPOSAL_SECONDS, TimeUnit.SECONDS);
    progress.note();
  }
}

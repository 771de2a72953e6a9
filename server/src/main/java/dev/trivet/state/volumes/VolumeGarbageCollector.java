package dev.trivet.state.volumes;

import com.google.protobuf.ByteString;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.objects.ExtentReferences;
import dev.trivet.state.staging.RowSink;
import dev.trivet.state.volumes.index.GenerationPruning;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.state.volumes.layers.FileRows;
import dev.trivet.state.volumes.layers.StepBudget;
import dev.trivet.state.volumes.sharing.Orphans;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Removes unreachable data in bounded steps: the slices of a removed or emptied file, the open
 * files of a mount that is gone, all rows of a deleted volume. Each job is a row of the sweep
 * table: volume, kind and number. A volume's own row sorts after those of its files and mounts, so
 * that it is processed last.
 *
 * <p>The background work of snapshots is queued here too. A volume's kinds run in the order of
 * their letters, which matters: a clone is filled before anything is removed from it, and a
 * rollback, which may bring files back, waits until their removal is complete.
 *
 * <p>From feature level 7 on volumes take turns: a step starts after the volume that used up the
 * previous one.
 *
 * <p>Quotas do not wait for this: a file's bytes are subtracted when it is removed.
 */
public final class VolumeGarbageCollector {
  private static final byte FILL_CLONE = 'b';
  private static final byte CONTENT = 'c';
  private static final byte DEFERRED = 'd';
  private static final byte MOUNT = 'm';
  private static final byte ROLLBACK = 'r';
  private static final byte SAVED_ROWS = 's';
  private static final byte GENERATIONS = 't';
  private static final byte VOLUME = 'v';

  /** A step ends after the slice that takes it over this limit. Inline bytes count. */
  private static final long MAX_STEP_BYTES = 8L << 20;

  private static final int MAX_STEP_ROWS = 4096;
  static final byte[] FROM_THE_START = VolumeRows.number(0);

  private static final byte[] FIRST_JOB = {};

  private final EntryContext context;
  private final boolean pausesClones;
  private int rowsLeft;
  private long bytesLeft = MAX_STEP_BYTES;

  private VolumeGarbageCollector(EntryContext context, int rows, boolean pausesClones) {
    this.context = context;
    this.pausesClones = pausesClones;
    this.rowsLeft = rows;
  }

  /**
   * The slices under this number.
   *
   * @param generation of the last snapshot that may need them
   */
  static void content(EntryContext context, long volume, long content, long generation) {
    context.rows().put(Table.SWEEP, row(volume, CONTENT, content), VolumeRows.number(generation));
  }

  /** A file that has {@link DeferredWork}. */
  static void deferred(EntryContext context, long volume, long inode) {
    mark(context, volume, DEFERRED, inode);
  }

  static void removeDeferred(EntryContext context, long volume, long inode) {
    context.rows().delete(Table.SWEEP, deferredRow(volume, inode));
  }

  /** The first file of a volume that has deferred work; 0 if there is none. */
  static long firstDeferred(Rows rows, long volume) {
    try (Cursor cursor = rows.scan(Table.SWEEP, deferredRow(volume, 0), deferredRow(volume, -1))) {
      return cursor.next() ? ByteBuffer.wrap(cursor.key()).getLong(9) : 0;
    }
  }

  static byte[] deferredRow(long volume, long inode) {
    return row(volume, DEFERRED, inode);
  }

  static void fillClone(EntryContext context, long volume) {
    mark(context, volume, FILL_CLONE, 0);
  }

  static void rollback(EntryContext context, long volume) {
    mark(context, volume, ROLLBACK, 0);
  }

  /** Saved rows that no snapshot needs. A pass that has begun is finished, then another follows. */
  static void savedRows(EntryContext context, long volume) {
    long pass = 0;
    try (Cursor last =
        context
            .rows()
            .scanBackward(Table.SWEEP, row(volume, SAVED_ROWS, 0), row(volume, SAVED_ROWS, -1))) {
      if (last.next()) {
        boolean hasBegun = !Arrays.equals(last.value(), FROM_THE_START);
        pass = ByteBuffer.wrap(last.key()).getLong(9) + (hasBegun ? 1 : 0);
      }
    }
    mark(context, volume, SAVED_ROWS, pass);
  }

  /** Like {@link #savedRows}, for a range of generations that has lost its only snapshot. */
  static void generations(EntryContext context, long volume, long from, long to) {
    context
        .rows()
        .put(Table.SWEEP, row(volume, GENERATIONS, from), GenerationPruning.start(from, to));
  }

  /** Queues the unlinked files that a session held open. */
  static void session(EntryContext context, long volume, long session) {
    mark(context, volume, MOUNT, session);
  }

  /** Queues all rows of a volume whose own row is already deleted. */
  static void volume(EntryContext context, long volume) {
    mark(context, volume, VOLUME, 0);
  }

  /**
   * Does a step.
   *
   * @param limit rows to remove or to look at, at most 4,096
   */
  public static void step(EntryContext context, int limit) {
    step(context, limit, /* pausesClones= */ false);
  }

  /** The same. A paused clone is not filled, so its other jobs wait too. */
  public static void step(EntryContext context, int limit, boolean pausesClones) {
    int rows = Math.clamp(Integer.toUnsignedLong(limit), 0, MAX_STEP_ROWS);
    new VolumeGarbageCollector(context, rows, pausesClones).run();
  }

  /** Whether a step would find a job. */
  public static boolean hasBacklog(Rows rows, boolean pausesClones) {
    return firstJob(rows, FIRST_JOB, pausesClones) != null;
  }

  @SuppressWarnings("ArrayRecordComponent") // Never compared or shared.
  private record Job(byte[] row, byte[] position) {}

  /** Null if there is none from this key on. The limit on volumes bounds the search. */
  private static @Nullable Job firstJob(Rows rows, byte[] from, boolean pausesClones) {
    byte[] next = from;
    while (true) {
      Job job;
      try (Cursor cursor = rows.scan(Table.SWEEP, next, null)) {
        if (!cursor.next()) {
          return null;
        }
        job = new Job(cursor.key(), cursor.value());
      }
      long volume = VolumeRows.number(job.row());
      if (!pausesClones
          || job.row()[Long.BYTES] != FILL_CLONE
          || VolumeQueries.volume(rows, volume) == null) {
        return job;
      }
      next = VolumeRows.number(volume + 1);
    }
  }

  private static void mark(EntryContext context, long volume, byte kind, long number) {
    context.rows().put(Table.SWEEP, row(volume, kind, number), FROM_THE_START);
  }

  /** Whether the slices under this number are waiting to be removed. */
  static boolean isPending(Rows rows, long volume, long content) {
    return rows.get(Table.SWEEP, row(volume, CONTENT, content)) != null;
  }

  /** Whether any slices of a volume are waiting to be removed. */
  static boolean hasPending(Rows rows, long volume) {
    try (Cursor cursor =
        rows.scan(Table.SWEEP, row(volume, CONTENT, 0), row(volume, CONTENT, Long.MAX_VALUE))) {
      return cursor.next();
    }
  }

  /** Whether the saved rows of a deleted snapshot are waiting to be removed. */
  static boolean isPruning(Rows rows, long volume) {
    try (Cursor cursor =
        rows.scan(Table.SWEEP, row(volume, SAVED_ROWS, 0), row(volume, GENERATIONS, -1))) {
      return cursor.next();
    }
  }

  /** The generation of the last snapshot that can reach the slices under this number. */
  static long lastGenerationOf(Rows rows, long volume, long content) {
    byte[] job = rows.get(Table.SWEEP, row(volume, CONTENT, content));
    return job == null ? Long.MAX_VALUE : VolumeRows.number(job);
  }

  /** Emits the jobs that a volume from a backup needs besides its saved ones. */
  public static void jobsOfRestored(VolumeRecord volume, RowSink sink) {
    sink.put(
        Table.SWEEP, row(volume.getId(), MOUNT, RestoredVolume.FORMER_SESSION), FROM_THE_START);
    if (volume.hasSnapshots()) {
      sink.put(Table.SWEEP, row(volume.getId(), SAVED_ROWS, 0), FROM_THE_START);
    }
  }

  /** Whether a step could work on this row of a backup, whose key lacks the volume's id. */
  public static boolean isWellFormed(ByteString key, ByteString value) {
    return key.size() == 1 + Long.BYTES
        && value.size() == Long.BYTES
        && (key.byteAt(0) == CONTENT || key.byteAt(0) == DEFERRED || key.byteAt(0) == ROLLBACK);
  }

  /**
   * The value that a backup saves for a row; null if a restore needs no such row, or adds its own.
   * A rollback starts again, because its position contains the volume's id.
   */
  static byte @Nullable [] valueInBackup(byte[] row, byte[] value) {
    return switch (row[Long.BYTES]) {
      case CONTENT -> value;
      case ROLLBACK -> FROM_THE_START;
      case FILL_CLONE, DEFERRED, MOUNT, SAVED_ROWS, GENERATIONS -> null;
      default ->
          throw new IllegalStateException(
              "a backup does not know sweeps of kind " + row[Long.BYTES]);
    };
  }

  private static byte[] row(long volume, byte kind, long number) {
    return ByteBuffer.allocate(17).putLong(volume).put(kind).putLong(number).array();
  }

  private void run() {
    boolean takesTurns = FeatureLevel.in(context.rows()) >= FeatureLevel.LARGE_DATA;
    long turn = takesTurns ? context.get(Counter.SWEEP_TURN) : 0;
    long nextTurn = 0;
    byte[] from = turn == 0 ? FIRST_JOB : VolumeRows.number(turn);
    while (rowsLeft > 0 && bytesLeft > 0) {
      byte[] row = workOnFirstJob(from);
      if (row == null) {
        nextTurn = 0;
        if (from.length == 0) {
          break;
        }
        from = FIRST_JOB;
      } else if (takesTurns) {
        long volume = VolumeRows.number(row);
        nextTurn = volume + 1;
        // Other kinds may queue jobs that sort before their own.
        from = row[Long.BYTES] == CONTENT ? row : VolumeRows.number(volume);
      }
    }
    if (nextTurn != turn) {
      context.set(Counter.SWEEP_TURN, nextTurn);
    }
  }

  /** Returns the job's row; null if there is none from this key on. */
  private byte @Nullable [] workOnFirstJob(byte[] from) {
    Job job = firstJob(context.rows(), from, pausesClones);
    if (job == null) {
      return null;
    }
    if (isDone(job.row(), job.position())) {
      context.rows().delete(Table.SWEEP, job.row());
      rowsLeft--;
    }
    return job.row();
  }

  private boolean isDone(byte[] row, byte[] position) {
    long reached = VolumeRows.number(position);
    ByteBuffer fields = ByteBuffer.wrap(row);
    long volume = fields.getLong();
    byte kind = fields.get();
    long number = fields.getLong();
    return switch (kind) {
      case FILL_CLONE -> resume(row, position, Clones::fill);
      case CONTENT -> removeContent(volume, number, reached);
      case DEFERRED -> workOffDeferred(volume);
      case MOUNT -> removeOpenFiles(row, volume, number, reached);
      case ROLLBACK -> resume(row, position, Rollback::step);
      case SAVED_ROWS -> resume(row, position, VolumeGarbageCollector::prune);
      case GENERATIONS -> resume(row, position, VolumeGarbageCollector::pruneGenerations);
      case VOLUME -> {
        byte[] from = VolumeRows.number(volume);
        byte[] to = VolumeRows.number(volume + 1);
        yield removeSlices(null, from, to)
            && remove(Table.DENTRY, from, to)
            && remove(Table.ORPHAN, from, to)
            && removeXattrs(from, to)
            && remove(Table.INODE, from, to)
            && remove(Table.VOLUME_SNAPSHOT, from, to)
            && removeSavedRows(from);
      }
      default -> throw new IllegalStateException("nothing is swept by the kind " + kind);
    };
  }

  /** Work that records its own position. */
  private interface Task {
    /** Returns where to continue; null at the end. */
    byte @Nullable [] step(
        EntryContext context, VolumeRecord volume, byte[] position, StepBudget budget);
  }

  private boolean resume(byte[] row, byte[] position, Task task) {
    VolumeRecord volume = VolumeQueries.volume(context.rows(), VolumeRows.number(row));
    if (volume == null) {
      return true;
    }
    StepBudget budget = new StepBudget(rowsLeft);
    byte[] next = task.step(context, volume, position, budget);
    charge(budget);
    if (next != null) {
      context.rows().put(Table.SWEEP, row, next);
    }
    return next == null;
  }

  /** A step removes the rows of the files that it finishes. */
  private boolean workOffDeferred(long volume) {
    VolumeRecord record = VolumeQueries.volume(context.rows(), volume);
    if (record != null) {
      StepBudget budget = new StepBudget(rowsLeft);
      var _ = DeferredWork.step(context, record, budget);
      charge(budget);
    }
    return record == null;
  }

  private void charge(StepBudget budget) {
    rowsLeft = budget.isSpent() ? 0 : rowsLeft - budget.spentRows();
    bytesLeft -= budget.spentBytes();
  }

  private static byte @Nullable [] prune(
      EntryContext context, VolumeRecord volume, byte[] position, StepBudget budget) {
    byte[] from =
        Arrays.equals(position, FROM_THE_START) ? VolumeRows.number(volume.getId()) : position;
    byte[] next = CopyOnWriteRows.prune(context, from, budget);
    if (next == null) {
      Snapshots.requestSurvey(context, volume.getId());
    }
    return next;
  }

  private static byte @Nullable [] pruneGenerations(
      EntryContext context, VolumeRecord volume, byte[] position, StepBudget budget) {
    byte[] next = GenerationPruning.step(context, volume.getId(), position, budget);
    if (next == null) {
      Snapshots.requestSurvey(context, volume.getId());
    }
    return next;
  }

  /** The volume has no snapshots left, so none of its saved rows is needed. */
  private boolean removeSavedRows(byte[] from) {
    StepBudget budget = new StepBudget(rowsLeft);
    boolean isDone = CopyOnWriteRows.prune(context, from, budget) == null;
    charge(budget);
    return isDone;
  }

  private boolean removeContent(long volume, long content, long generation) {
    VolumeRecord record = generation == 0 ? null : VolumeQueries.volume(context.rows(), volume);
    FileRows shared = record == null ? null : FileRows.ofUnreachable(context, record, generation);
    boolean isDone =
        removeSlices(
            shared, VolumeRows.pair(volume, content), VolumeRows.pair(volume, content + 1));
    if (isDone && shared != null) {
      Snapshots.requestSurvey(context, volume);
    }
    return isDone;
  }

  /**
   * True when none is left.
   *
   * @param shared null if no snapshot can need the slices
   */
  private boolean removeSlices(@Nullable FileRows shared, byte[] from, byte[] to) {
    try (Cursor cursor = context.rows().scan(Table.SLICE, from, to)) {
      while (rowsLeft > 0 && bytesLeft > 0) {
        if (!cursor.next()) {
          return true;
        }
        Slice slice = VolumeRows.parse(Table.SLICE, cursor.value(), Slice.parser());
        if (shared == null) {
          context.rows().delete(Table.SLICE, cursor.key());
        } else {
          shared.delete(Table.SLICE, cursor.key());
        }
        if (slice.hasExtent()) {
          ExtentReferences.releaseDeleted(context, SliceMap.extentOf(slice));
        }
        rowsLeft--;
        bytesLeft -= cursor.value().length;
      }
    }
    return false;
  }

  private boolean removeXattrs(byte[] from, byte[] to) {
    try (Cursor cursor = context.rows().scan(Table.XATTR, from, to)) {
      while (rowsLeft > 0 && bytesLeft > 0) {
        if (!cursor.next()) {
          return true;
        }
        bytesLeft -= cursor.value().length;
        context.rows().delete(Table.XATTR, cursor.key());
        rowsLeft--;
      }
    }
    return false;
  }

  private boolean remove(Table table, byte[] from, byte[] to) {
    try (Cursor cursor = context.rows().scan(table, from, to)) {
      while (rowsLeft > 0) {
        if (!cursor.next()) {
          return true;
        }
        context.rows().delete(table, cursor.key());
        rowsLeft--;
      }
    }
    return false;
  }

  /**
   * Another mount may hold the volume by now; its open files are skipped. If a late request has
   * reopened the session itself, the work is left until the session ends again.
   */
  private boolean removeOpenFiles(byte[] row, long volume, long session, long reached) {
    VolumeRecord record = VolumeQueries.volume(context.rows(), volume);
    SessionRecord reopened = VolumeQueries.session(context.rows(), session);
    if (record == null || (reopened != null && reopened.getVolumeId() == volume)) {
      return true;
    }
    VolumeWriter writer = new VolumeWriter(context, record);
    List<Long> found = new ArrayList<>();
    long next = reached;
    boolean isAtEnd = false;
    byte[] to = VolumeRows.number(volume + 1);
    try (Cursor cursor = context.rows().scan(Table.ORPHAN, VolumeRows.pair(volume, reached), to)) {
      while (rowsLeft > 0 && !isAtEnd) {
        isAtEnd = !cursor.next();
        if (!isAtEnd) {
          rowsLeft--;
          next = VolumeRows.second(cursor.key()) + 1;
          if (Orphans.holders(cursor.value()).contains(session)) {
            found.add(VolumeRows.second(cursor.key()));
          }
        }
      }
    }
    for (long inode : found) {
      if (!Orphans.release(context, volume, inode, session)) {
        continue;
      }
      InodeRecord.Builder orphan = writer.find(inode);
      if (orphan == null) {
        throw new IllegalStateException("volume " + volume + " has no open file " + inode);
      }
      writer.remove(orphan);
    }
    writer.finish();
    if (!isAtEnd) {
      context.rows().put(Table.SWEEP, row, VolumeRows.number(next));
    }
    return isAtEnd;
  }
}

package dev.trivet.state.entry;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Refusal;
import dev.trivet.store.Batch;
import dev.trivet.store.LogPosition;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The context in which one log entry is applied.
 *
 * <p>Invariant: {@code timeMillis} never decreases from entry to entry, whatever the leaders'
 * clocks say. A rejected command must have written nothing: check first, then write, or use {@link
 * #savepoint} and {@link #rollback}.
 */
public final class EntryContext {
  /** The limit for the events of one entry, which stay in memory until listeners receive them. */
  private static final long MAX_PUBLISHED_BYTES = 8 << 20;

  /** One entry may release any number of extents. */
  private static final int MAX_PUBLISHED_RELEASES = 4096;

  private final Batch rows;
  private final LogPosition position;
  private final long timeMillis;
  private final List<Change> changes = new ArrayList<>();
  private int changesAtSavepoint;
  private long publishedBytes;
  private int publishedReleases;
  private String user = "";

  public EntryContext(Batch rows, LogPosition position, long stampedMillis) {
    this.rows = rows;
    this.position = position;
    this.timeMillis = Math.max(stampedMillis, Counter.LOG_TIME.in(rows));
    set(Counter.LOG_TIME, timeMillis);
  }

  public Batch rows() {
    return rows;
  }

  public LogPosition position() {
    return position;
  }

  /** The log's time, milliseconds since the epoch. */
  public long timeMillis() {
    return timeMillis;
  }

  /** The user who sent the command that is being applied; empty if there is none. */
  public String user() {
    return user;
  }

  public void setUser(String user) {
    this.user = user;
  }

  public long get(Counter counter) {
    return counter.in(rows);
  }

  public void set(Counter counter, long value) {
    rows.put(Table.META, counter.key(), ByteBuffer.allocate(8).putLong(value).array());
  }

  /** Adds one and returns the new value. */
  public long next(Counter counter) {
    long value = get(counter) + 1;
    set(counter, value);
    return value;
  }

  public void tell(Change change) {
    if (change instanceof Change.ExtentReleased) {
      if (publishedReleases == MAX_PUBLISHED_RELEASES) {
        return;
      }
      publishedReleases++;
    }
    changes.add(change);
  }

  /**
   * Whether a revision's events can be reported individually, or only that there were some.
   *
   * @param bytes the size of the revision's events so far
   */
  public boolean canTell(long bytes) {
    return publishedBytes + bytes <= MAX_PUBLISHED_BYTES;
  }

  /**
   * Reports the events of a revision.
   *
   * @param bytes their size
   */
  public void tell(Change.KeysChanged change, long bytes) {
    publishedBytes += bytes;
    tell(change);
  }

  public List<Change> changes() {
    return List.copyOf(changes);
  }

  public void savepoint() {
    rows.savepoint();
    changesAtSavepoint = changes.size();
  }

  public void rollback() {
    rows.rollback();
    changes.subList(changesAtSavepoint, changes.size()).clear();
  }

  /** A rejection with the code's default text. */
  public static Outcome reject(ErrorCode code) {
    return reject(code, code.text());
  }

  public static Outcome reject(ErrorCode code, String message) {
    return Outcome.newBuilder()
        .setRefusal(Refusal.newBuilder().setCode(code.name()).setMessage(message))
        .build();
  }
}

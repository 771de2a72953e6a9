package dev.trivet.store;

import dev.trivet.store.MergedCursor.ChangedRows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The uncommitted writes of one log entry. Reads see what the batch has written so far. Every row
 * that was read or written is remembered with its previous value, which makes repeated reads cheap
 * and lets the state hash be updated incrementally at commit.
 *
 * <p>An entry may touch more rows than fit in memory. Any call that reads or writes a row may
 * therefore first write a part of the batch to the store, see {@link #relieve}. This is transparent
 * to callers.
 *
 * <p>Confined to the apply thread.
 */
public final class Batch implements Rows {
  /** The memory overhead of a row, besides its key and values. */
  private static final int CELL_BYTES = 120;

  /** Placeholder for a stored value that was not read because it was not needed. */
  private static final byte[] UNREAD = new byte[0];

  /** A row as it was before this batch, and as it is now. Null: absent. */
  static final class Cell {
    final byte @Nullable [] before;
    byte @Nullable [] now;

    /** The number of the last savepoint whose undo log has this cell. */
    int savedFor;

    Cell(byte @Nullable [] before) {
      this.before = before;
      this.now = before;
    }

    boolean isChanged() {
      return isUnread(before) ? !isUnread(now) : !Arrays.equals(before, now);
    }

    @SuppressWarnings("ReferenceEquality") // A real value may be empty too, so compare by identity.
    static boolean isUnread(byte @Nullable [] value) {
      return value == UNREAD;
    }
  }

  /** Receives each row that a batch has touched. */
  interface Visitor {
    /** A null value means that the row is absent. */
    void visit(byte[] key, byte @Nullable [] before, byte @Nullable [] now);
  }

  /** Is told of each write, including those of a rollback. It must not use the batch. */
  public interface Observer {
    /** A null value means that the row is absent. Only a hashed table's old values are exact. */
    void written(Table table, byte[] key, byte @Nullable [] before, byte @Nullable [] now);
  }

  /** A cell and the value that a rollback restores. */
  private static final class Undo {
    final Table table;
    final byte[] key;
    final Cell cell;
    byte @Nullable [] value;

    Undo(Table table, byte[] key, Cell cell) {
      this.table = table;
      this.key = key;
      this.cell = cell;
      this.value = cell.now;
    }
  }

  private final Rows below;
  private final long maxBytes;
  private final Consumer<Batch> partWriter;
  private final Map<Table, NavigableMap<byte[], Cell>> cells = new EnumMap<>(Table.class);

  /** Rows inserted since their table was last accessed. They are indexed only when needed. */
  private final Map<Table, List<MergedCursor.Row>> inserted = new EnumMap<>(Table.class);

  /** Of the open cursors, those that still read {@link #cells} directly. */
  private final List<ChangedRows> attached = new ArrayList<>();

  private final List<Undo> undo = new ArrayList<>();
  private final SpilledUndo spilled;
  private Observer observer = (_, _, _, _) -> {};
  private int savepoints;
  private boolean recording;
  private boolean hasWrites;
  private long rowsTouched;

  /** The approximate memory that the cells use. */
  private long bytes;

  /**
   * Creates an empty batch.
   *
   * @param maxBytes the size above which a part is written
   * @param partWriter writes the batch's current content
   * @param localWriter writes a node-local row at once
   */
  Batch(Rows below, long maxBytes, Consumer<Batch> partWriter, SpilledUndo.RowWriter localWriter) {
    this.spilled = new SpilledUndo(below, localWriter);
    this.below = below;
    this.maxBytes = maxBytes;
    this.partWriter = partWriter;
  }

  @Override
  public byte @Nullable [] get(Table table, byte[] key) {
    touch();
    return cell(table, key).now;
  }

  /** Sets the batch's only observer. */
  public void observe(Observer observer) {
    this.observer = observer;
  }

  /** Sets a row. The arrays must not be changed afterwards. */
  public void put(Table table, byte[] key, byte[] value) {
    touch();
    set(table, key, cell(table, key), value);
  }

  /**
   * Sets a row without looking it up. The caller must know that it does not exist, for example
   * because its key contains a newly assigned number. If it did exist, the old row would stay in
   * the state hash.
   */
  public void insert(Table table, byte[] key, byte[] value) {
    assert isAbsent(table, key) : "row of " + table + " inserted twice";
    touch();
    if (recording) {
      set(table, key, cell(table, key, null), value);
    } else {
      hasWrites = true;
      observer.written(table, key, null, value);
      inserted.computeIfAbsent(table, _ -> new ArrayList<>()).add(new MergedCursor.Row(key, value));
      bytes += CELL_BYTES + key.length + value.length;
    }
  }

  /**
   * Removes a row if it exists. Only the state hash needs the old value, so rows of unhashed tables
   * are not looked up.
   */
  public void delete(Table table, byte[] key) {
    touch();
    set(table, key, table.isHashed() ? cell(table, key) : cell(table, key, UNREAD), null);
  }

  /**
   * Removes a row that the caller has just read from this batch, which saves a second lookup.
   *
   * @param found its value, which must not have been changed since it was read
   */
  public void delete(Table table, byte[] key, byte[] found) {
    touch();
    set(table, key, cell(table, key, found), null);
  }

  /**
   * Frees the batch's memory if it is over the limit, by writing its rows to the store. Others see
   * none of them until the whole entry is committed. Open cursors and the savepoint stay valid.
   */
  public void relieve() {
    if (bytes <= maxBytes) {
      return;
    }
    detachCursors();
    if (hasWrites) {
      for (Undo step : undo) {
        if (Cell.isUnread(step.value)) {
          step.value = below.get(step.table, step.key);
        }
      }
      // The part comes first: it marks the store as incomplete.
      partWriter.accept(this);
      undo.forEach(step -> spilled.add(step.table, step.key, step.value));
      spilled.flush();
    }
    cells.clear();
    inserted.clear();
    undo.clear();
    hasWrites = false;
    bytes = 0;
  }

  /** How many rows were read, written or passed by a cursor: a deterministic measure of work. */
  public long rowsTouched() {
    return rowsTouched;
  }

  /**
   * From here on {@link #rollback} can undo. There is one savepoint at a time: a new one replaces
   * the last.
   */
  public void savepoint() {
    releaseSavepoint();
    savepoints++;
    recording = true;
  }

  /** Drops the savepoint, if there is one, so that later writes need no undo log. */
  public void releaseSavepoint() {
    undo.clear();
    spilled.clear();
    recording = false;
  }

  /** Undoes all writes since the savepoint. */
  public void rollback() {
    if (!recording) {
      throw new IllegalStateException("rollback without a savepoint");
    }
    detachCursors();
    for (Undo step : undo.reversed()) {
      observer.written(step.table, step.key, step.cell.now, step.value);
      step.cell.now = step.value;
    }
    undo.clear();
    recording = false;
    spilled.replay((table, key, value) -> {
      if (value == null) {
        delete(table, key);
      } else {
        put(table, key, value);
      }
    });
  }

  @Override
  public Cursor scan(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    return merged(table, fromInclusive, toExclusive, false);
  }

  @Override
  public Cursor scanBackward(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    return merged(table, fromInclusive, toExclusive, true);
  }

  /** In their order. No other table has a changed row. */
  Set<Table> touchedTables() {
    Set<Table> tables = EnumSet.noneOf(Table.class);
    tables.addAll(cells.keySet());
    tables.addAll(inserted.keySet());
    return tables;
  }

  /** Visits each changed row of a table once. */
  void forEachChanged(Table table, Visitor visitor) {
    cells
        .getOrDefault(table, Collections.emptyNavigableMap())
        .forEach((key, cell) -> {
          if (cell.isChanged()) {
            visitor.visit(key, cell.before, cell.now);
          }
        });
    for (MergedCursor.Row row : inserted.getOrDefault(table, List.of())) {
      visitor.visit(row.key(), null, row.value());
    }
  }

  /** A row that a rollback has deleted may still be in a part that was written before. */
  private boolean isAbsent(Table table, byte[] key) {
    Cell cell = cells.containsKey(table) ? cells.get(table).get(key) : null;
    return (cell != null && cell.now == null) || below.get(table, key) == null;
  }

  private void touch() {
    rowsTouched++;
    detachCursors();
    relieve();
  }

  private void set(Table table, byte[] key, Cell cell, byte @Nullable [] value) {
    if (recording && cell.savedFor != savepoints) {
      cell.savedFor = savepoints;
      undo.add(new Undo(table, key, cell));
    }
    hasWrites = true;
    bytes += value == null ? 0 : value.length;
    observer.written(table, key, cell.now, value);
    cell.now = value;
  }

  private NavigableMap<byte[], Cell> cells(Table table) {
    NavigableMap<byte[], Cell> rows =
        cells.computeIfAbsent(table, t -> new TreeMap<>(Arrays::compareUnsigned));
    List<MergedCursor.Row> unseen = inserted.remove(table);
    if (unseen != null) {
      for (MergedCursor.Row row : unseen) {
        rows.computeIfAbsent(row.key(), _ -> new Cell(null)).now = row.value();
      }
    }
    return rows;
  }

  private Cell cell(Table table, byte[] key) {
    NavigableMap<byte[], Cell> rows = cells(table);
    Cell cell = rows.get(key);
    // A row is unread again after its deletion was rolled back.
    if (cell == null || Cell.isUnread(cell.now)) {
      cell = add(rows, key, new Cell(below.get(table, key)));
    }
    return cell;
  }

  /** Returns the row's cell. A new cell takes the stored value from the caller. */
  private Cell cell(Table table, byte[] key, byte @Nullable [] before) {
    NavigableMap<byte[], Cell> rows = cells(table);
    Cell cell = rows.get(key);
    return cell == null ? add(rows, key, new Cell(before)) : cell;
  }

  private Cell add(NavigableMap<byte[], Cell> rows, byte[] key, Cell cell) {
    rows.put(key, cell);
    bytes += CELL_BYTES + key.length + (cell.before == null ? 0 : cell.before.length);
    return cell;
  }

  private void detachCursors() {
    if (!attached.isEmpty()) {
      attached.forEach(ChangedRows::detach);
      attached.clear();
    }
  }

  /** The cursor shows the rows as they are now, so the caller may write while it is open. */
  private Cursor merged(Table table, byte[] from, byte @Nullable [] to, boolean backward) {
    NavigableMap<byte[], Cell> overlay = cells(table).tailMap(from, true);
    if (to != null) {
      if (Arrays.compareUnsigned(from, to) >= 0) {
        return MergedCursor.EMPTY;
      }
      overlay = overlay.headMap(to, false);
    }
    ChangedRows changed = new ChangedRows(backward ? overlay.descendingMap() : overlay);
    Cursor stored = backward ? below.scanBackward(table, from, to) : below.scan(table, from, to);
    if (!changed.hasNext()) {
      return new BatchCursor(stored, changed);
    }
    attached.add(changed);
    return new BatchCursor(new MergedCursor(stored, changed, backward), changed);
  }

  private final class BatchCursor implements Cursor {
    private final Cursor rows;
    private final ChangedRows changed;

    BatchCursor(Cursor rows, ChangedRows changed) {
      this.rows = rows;
      this.changed = changed;
    }

    @Override
    public boolean next() {
      rowsTouched++;
      return rows.next();
    }

    @Override
    public byte[] key() {
      return rows.key();
    }

    @Override
    public byte[] value() {
      return rows.value();
    }

    @Override
    public void close() {
      attached.remove(changed);
      rows.close();
    }
  }
}

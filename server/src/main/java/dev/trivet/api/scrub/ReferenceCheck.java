package dev.trivet.api.scrub;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectAudit;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.store.Cursor;
import dev.trivet.store.RowHash;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Recounts the references to every extent. One scan compares sums of the extents' hashes, in a
 * fixed number of groups. Only the extents of groups that differ are then counted one by one: a
 * limited number at a time, with a scan of all references for each such range.
 */
final class ReferenceCheck {
  /** About 12 MiB of heap. */
  static final int EXTENTS_PER_PASS = 100_000;

  private static final int GROUP_BITS = 16;
  private static final byte[] START = {};

  private final Rows rows;
  private final int extentsPerPass;
  private final Consumer<String> problems;

  /** For each group, the hashes of the references that were found minus those that are recorded. */
  private final long[] differences = new long[1 << GROUP_BITS];

  private static final class Count {
    final long recorded;
    long found;

    Count(long recorded) {
      this.recorded = recorded;
    }
  }

  /**
   * @param rows must not change during the check
   */
  ReferenceCheck(Rows rows, int extentsPerPass, Consumer<String> problems) {
    this.rows = rows;
    this.extentsPerPass = extentsPerPass;
    this.problems = problems;
  }

  void run() {
    forEachReference(id -> add(id, 1));
    try (Cursor cursor = rows.scan(Table.EXTENT, START, null)) {
      while (cursor.next()) {
        add(ExtentId.of(cursor.key()), -parse(ExtentRecord.parser(), cursor).getReferences());
      }
    }
    if (Arrays.stream(differences).allMatch(difference -> difference == 0)) {
      return;
    }
    ExtentId from = new ExtentId(0, 0);
    while (from != null) {
      from = checkRange(from);
    }
  }

  private void add(ExtentId id, long references) {
    long hash = hash(id);
    differences[group(hash)] += references * hash;
  }

  private boolean isSuspect(ExtentId id) {
    return differences[group(hash(id))] != 0;
  }

  /** It is odd, so that no wrong count can cancel out. */
  private static long hash(ExtentId id) {
    return RowHash.of(Table.EXTENT, id.toBytes()) | 1;
  }

  private static int group(long hash) {
    return (int) (hash >>> (Long.SIZE - GROUP_BITS));
  }

  /** Returns the first id of the next range, or null after the last one. */
  private @Nullable ExtentId checkRange(ExtentId from) {
    Map<ExtentId, Count> counts = new HashMap<>();
    ExtentId end = load(from, counts);
    forEachReference(id -> {
      if (isSuspect(id) && id.compareTo(from) >= 0 && (end == null || id.compareTo(end) < 0)) {
        Count count = counts.get(id);
        if (count == null) {
          problems.accept("extent " + id + " is in use, but has no reference count");
        } else {
          count.found++;
        }
      }
    });
    counts.forEach((id, count) -> {
      if (count.found != count.recorded) {
        problems.accept(
            "extent %s has a reference count of %d, but %d references"
                .formatted(id, count.recorded, count.found));
      }
    });
    return end;
  }

  private @Nullable ExtentId load(ExtentId from, Map<ExtentId, Count> counts) {
    try (Cursor cursor = rows.scan(Table.EXTENT, from.toBytes(), null)) {
      while (cursor.next()) {
        ExtentId id = ExtentId.of(cursor.key());
        if (!isSuspect(id)) {
          continue;
        }
        if (counts.size() == extentsPerPass) {
          return id;
        }
        counts.put(id, new Count(parse(ExtentRecord.parser(), cursor).getReferences()));
      }
    }
    return null;
  }

  /** Every kind of row that calls {@code ExtentReferences.retain} must be listed here. */
  private void forEachReference(Consumer<ExtentId> sink) {
    ObjectAudit.forEachReference(rows, sink);
    CopyOnWriteRows.forEachExtent(rows, (_, id) -> sink.accept(id));
    for (RestoreJob job : RestoreJobs.all(rows)) {
      try (Cursor cursor = RestoreJobs.Mapping.EXTENT.scan(rows, job.getId())) {
        while (cursor.next()) {
          sink.accept(ExtentId.of(cursor.value()));
        }
      }
    }
    try (Cursor cursor = rows.scan(Table.SLICE, START, null)) {
      while (cursor.next()) {
        Slice slice = parse(Slice.parser(), cursor);
        if (slice.hasExtent()) {
          sink.accept(ExtentId.of(slice.getExtent().getExtentId()));
        }
      }
    }
  }

  private static <T> T parse(Parser<T> parser, Cursor cursor) {
    try {
      return parser.parseFrom(cursor.value());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(
          "row " + HexFormat.of().formatHex(cursor.key()) + " cannot be parsed", e);
    }
  }
}

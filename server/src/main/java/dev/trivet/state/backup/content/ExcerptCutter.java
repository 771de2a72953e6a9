package dev.trivet.state.backup.content;

import static java.util.Objects.requireNonNull;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.common.ByteRanges;
import dev.trivet.proto.backup.ExtentExcerpt;
import dev.trivet.proto.backup.ExtentRanges;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.state.backup.Excerpts;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.DeletedData;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.store.Rows;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Replaces each extent that has deleted or lost bytes with an excerpt of the rest, for one backup.
 * A range that the excerpt lacks keeps referring to the extent itself, so a wrong space index
 * cannot change the data.
 */
final class ExcerptCutter implements Excerpts {
  /** Limits the ranges in memory, at 24 bytes each. */
  private static final int MAX_WEIGHT = 1 << 19;

  /** What an entry weighs beyond its ranges. */
  private static final int ENTRY_WEIGHT = 10;

  private record Use(long volume, ExtentId extent) {}

  private record Excerpt(ByteString id, ByteRanges ranges) {
    /** Covers nothing, so that the extent is saved as it is. */
    static final Excerpt NONE = new Excerpt(ByteString.EMPTY, ByteRanges.NONE);
  }

  private final Rows rows;
  private final Map<ExtentId, ByteRanges> lost;
  private final Consumer<ExtentExcerpt> target;
  private final boolean hasIndex;

  /** The least recently used first. */
  private final SequencedMap<Use, Excerpt> recent = new LinkedHashMap<>(16, 0.75f, true);

  private long weight;

  /**
   * @param target receives each excerpt before it is used
   */
  ExcerptCutter(Rows rows, Map<ExtentId, ByteRanges> lost, Consumer<ExtentExcerpt> target) {
    this.rows = rows;
    this.lost = lost;
    this.target = target;
    this.hasIndex = SpaceIndex.isComplete(rows);
  }

  @Override
  public @Nullable ExtentRange find(long volume, ExtentRange range, long length) {
    Excerpt excerpt = excerptOf(new Use(volume, ExtentId.of(range.getExtentId())));
    if (!excerpt.ranges().covers(range.getOffset(), length)) {
      return null;
    }
    return ExtentRange.newBuilder()
        .setExtentId(excerpt.id())
        .setOffset(excerpt.ranges().positionOf(range.getOffset()))
        .setSizeBytes(excerpt.ranges().length())
        .build();
  }

  private Excerpt excerptOf(Use use) {
    Excerpt known = recent.get(use);
    if (known != null) {
      return known;
    }
    DeletedData deleted = new DeletedData(rows, use.volume());
    boolean isDamaged = lost.containsKey(use.extent());
    boolean isIndexed = hasIndex && use.volume() != 0;
    boolean hasDeleted =
        isIndexed
            && (deleted.sinceMillis(use.extent()) != Long.MAX_VALUE
                || deleted.hasUnswept(use.extent()));
    Excerpt excerpt =
        isDamaged || hasDeleted
            ? cut(use.extent(), isIndexed ? deleted.usedRanges(use.extent()) : null)
            : Excerpt.NONE;
    recent.put(use, excerpt);
    weight += ENTRY_WEIGHT + excerpt.ranges().count();
    while (weight > MAX_WEIGHT && recent.size() > 1) {
      weight -= ENTRY_WEIGHT + requireNonNull(recent.pollFirstEntry()).getValue().ranges().count();
    }
    return excerpt;
  }

  /**
   * @param used null if any byte may be
   */
  private Excerpt cut(ExtentId id, @Nullable ByteRanges used) {
    long sizeBytes = requireNonNull(ObjectQueries.extent(rows, id)).getSizeBytes();
    ByteRanges ranges =
        (used == null ? ByteRanges.upTo(sizeBytes) : used)
            .without(lost.getOrDefault(id, ByteRanges.NONE));
    if (ranges.count() == 0 || ranges.covers(0, sizeBytes)) {
      return Excerpt.NONE;
    }
    ExtentRanges source =
        ExtentRanges.newBuilder()
            .setExtent(ExtentSize.newBuilder().setId(id.toByteString()).setSizeBytes(sizeBytes))
            .addAllBounds(ranges.bounds())
            .build();
    Hasher hash = Hashing.sha256().newHasher().putBytes(id.toBytes());
    source.getBoundsList().forEach(hash::putLong);
    ByteString excerptId = ByteString.copyFrom(hash.hash().asBytes(), 0, ExtentId.BYTES);
    target.accept(ExtentExcerpt.newBuilder().setId(excerptId).setSource(source).build());
    return new Excerpt(excerptId, ranges);
  }
}

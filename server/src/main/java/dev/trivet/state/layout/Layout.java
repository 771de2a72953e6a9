package dev.trivet.state.layout;

import dev.trivet.proto.layout.LayoutMember;
import dev.trivet.proto.layout.LayoutRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Rows;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One version of the layout. A cluster has none until its first storage member is added; until
 * then, every member stores every extent.
 *
 * @param partitions by number
 */
public record Layout(LayoutRecord head, List<Partition> partitions) {
  public static final int PARTITIONS = 256;
  public static final int COPIES = 3;

  private static final long EPOCH_BITS = (1L << 40) - 1;
  private static final long RANDOM_BITS = 0xffffL << 40;

  public Layout {
    partitions = List.copyOf(partitions);
  }

  /** Reads all of the layout's rows; null if there is no layout. */
  public static @Nullable Layout in(Rows rows) {
    return in(rows, null);
  }

  /** The same, but reads only one row if {@code cached} is still current. */
  public static @Nullable Layout in(Rows rows, @Nullable Layout cached) {
    LayoutRecord head = LayoutRows.head(rows);
    if (head == null) {
      return null;
    }
    if (cached != null && cached.version() == head.getVersion()) {
      return cached;
    }
    return new Layout(
        head,
        IntStream.range(0, PARTITIONS)
            .mapToObj(number -> LayoutRows.requirePartition(rows, number))
            .toList());
  }

  public static boolean exists(Rows rows) {
    return LayoutRows.head(rows) != null;
  }

  /** The current epoch; 0 if there is no layout. Reads one row. */
  public static long epochIn(Rows rows) {
    LayoutRecord head = LayoutRows.head(rows);
    return head == null ? 0 : head.getEpoch();
  }

  /** Reads one partition; null if there is no layout. */
  public static @Nullable Partition partitionIn(Rows rows, int number) {
    return LayoutRows.partition(rows, number);
  }

  /** Whether a member must keep an extent. True for all members if there is no layout. */
  public static boolean isStoredBy(Rows rows, ExtentId id, String name) {
    Partition partition = partitionIn(rows, id.partition());
    return partition == null || partition.isStoredBy(name);
  }

  /** Whether an extent's epoch allows its first reference. */
  public static boolean accepts(Rows rows, ExtentId id) {
    LayoutRecord head = LayoutRows.head(rows);
    if (head == null) {
      return true;
    }
    // An id from before the layout has 40 random bits here, which name no epoch that has begun.
    long bits = id.high() & EPOCH_BITS;
    long epoch = bits > head.getEpoch() ? 0 : bits;
    return epoch >= LayoutRows.requirePartition(rows, id.partition()).minEpoch();
  }

  /** A name's zone label, with or without a layout; empty if it has none. */
  public static String zoneIn(Rows rows, String name) {
    return LayoutRows.zone(rows, name);
  }

  /**
   * What a member shares with all that may fail together with it: its zone, or else only itself.
   */
  public static String failureDomain(LayoutMember member) {
    return member.getZone().isEmpty() ? "@" + member.getName() : member.getZone();
  }

  public long version() {
    return head.getVersion();
  }

  public long epoch() {
    return head.getEpoch();
  }

  public List<LayoutMember> members() {
    return head.getMembersList();
  }

  /** Null if the layout does not know the name. */
  public @Nullable LayoutMember member(String name) {
    return members().stream().filter(each -> each.getName().equals(name)).findAny().orElse(null);
  }

  public Partition partition(int number) {
    return partitions.get(number);
  }

  /** How many partitions a member holds or is receiving. */
  public int countStoredBy(String name) {
    return (int) partitions.stream().filter(each -> each.isStoredBy(name)).count();
  }

  /** Whether a member is away, and others have taken over all of its partitions. */
  public boolean isReplaced(String name) {
    LayoutMember member = member(name);
    return member != null && member.getIsAway() && countStoredBy(name) == 0;
  }

  /** The ids of the members that are away; empty without a layout. Reads one row. */
  public static List<Long> awayIn(Rows rows) {
    LayoutRecord head = LayoutRows.head(rows);
    return head == null
        ? List.of()
        : head.getMembersList().stream()
            .filter(LayoutMember::getIsAway)
            .map(LayoutMember::getMemberId)
            .toList();
  }

  /** The id for an upload that goes to this version's destinations of a partition. */
  public ExtentId newId(int partition, long randomHigh, long randomLow) {
    return new ExtentId(((long) partition << 56) | (randomHigh & RANDOM_BITS) | epoch(), randomLow);
  }
}

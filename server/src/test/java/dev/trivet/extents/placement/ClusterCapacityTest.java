package dev.trivet.extents.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.layout.LayoutRecord;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Four members, each of which lacks a quarter of the partitions. */
final class ClusterCapacityTest {
  private static final List<String> NAMES = List.of("a", "b", "c", "d");
  private static final Layout LAYOUT =
      new Layout(
          LayoutRecord.getDefaultInstance(),
          IntStream.range(0, Layout.PARTITIONS).mapToObj(ClusterCapacityTest::partition).toList());

  @Test
  void equalDisksHoldAThirdOfTheirSum() {
    assertThat(room(3000, 3000, 3000, 3000).sum())
        .isEqualTo(new ExtentCapacity(12_000, 4000, 3128));
    assertThat(chosen(room(3000, 3000, 3000, 3000), 0)).hasSize(Layout.PARTITIONS);
  }

  @Test
  void aFullMemberLimitsOnlyItsPartitions() {
    assertThat(room(3000, 3000, 3000, 300).sum().aboveSoftLimit()).isEqualTo(3100);
    assertThat(room(3000, 3000, 0, 0).sum().aboveSoftLimit()).isZero();
  }

  @Test
  void writersStopBeforeRowsFillAnyMember() {
    assertThat(room(3000, 3000, 3000, -60).sum().aboveSoftLimit()).isEqualTo(3000);
    assertThat(room(3000, 3000, 3000, -70).sum().aboveSoftLimit()).isZero();
  }

  @Test
  void uploadsAvoidAMemberThatIsDownOrNearlyFullOrTooSmallForThem() {
    assertThat(chosen(room(3000, 3000, 3000), 0)).noneMatch(each -> each.isStoredBy("d"));
    assertThat(chosen(room(3000, 3000, 3000, 10), 0)).noneMatch(each -> each.isStoredBy("d"));
    assertThat(chosen(room(3000, 3000, 3000, 900), 1000)).noneMatch(each -> each.isStoredBy("d"));
    assertThat(chosen(room(-1, -2, -3, -50), 0)).noneMatch(each -> each.isStoredBy("d"));
  }

  @Test
  void membersThatAreDownDoNotLookLikeFullDisks() {
    assertThat(room(3000).sum().aboveSoftLimit()).isEqualTo(3000);
    assertThat(chosen(room(3000, 3000), 0)).allMatch(each -> each.isQuorum(List.of("a", "b")));
  }

  private static Partition partition(int number) {
    List<String> holders = new ArrayList<>(NAMES);
    holders.remove(number % NAMES.size());
    return new Partition(number, holders, "", "", 1, 1);
  }

  /** The members without a value are down. */
  private static ClusterCapacity room(long... aboveSoftLimit) {
    Map<String, ExtentCapacity> rooms = new HashMap<>();
    for (int i = 0; i < aboveSoftLimit.length; i++) {
      rooms.put(NAMES.get(i), new ExtentCapacity(9000, aboveSoftLimit[i], aboveSoftLimit[i] + 128));
    }
    return new ClusterCapacity(LAYOUT, rooms);
  }

  private static Set<Partition> chosen(ClusterCapacity room, long sizeBytes) {
    Random random = new Random(1);
    return Stream.generate(() -> room.choose(sizeBytes, random).partition())
        .limit(3000)
        .collect(Collectors.toSet());
  }
}

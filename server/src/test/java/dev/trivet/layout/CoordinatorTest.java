package dev.trivet.layout;

import static dev.trivet.layout.LayoutMachine.DISK;
import static dev.trivet.layout.LayoutMachine.drain;
import static dev.trivet.layout.LayoutMachine.idOf;
import static dev.trivet.layout.LayoutMachine.zone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.layout.LayoutStatus;
import dev.trivet.proto.layout.MemberShare;
import dev.trivet.proto.log.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The leader's decisions, with receivers that finish each move as soon as it is fenced. */
final class CoordinatorTest {
  private static final Duration HEAL_AFTER = Duration.ofMinutes(30);
  private static final PartitionSizes SIZES = new PartitionSizes(_ -> 1L << 30);

  private final LayoutMachine machine = new LayoutMachine();
  private final Coordinator coordinator = new Coordinator(Duration.ofSeconds(10));
  private final Map<String, Long> disks = new TreeMap<>(Map.of("a", DISK, "b", DISK, "c", DISK));
  private final Set<String> voters = new TreeSet<>(disks.keySet());
  private final Set<String> down = new HashSet<>();
  private final Set<String> full = new HashSet<>();
  private String leader = "a";
  private long oldestUploadEpoch = Long.MAX_VALUE;
  private long nowMillis;

  CoordinatorTest() {
    machine.accept(LayoutMachine.create());
  }

  @Test
  void aNewMemberReceivesItsShareAndNothingElseMoves() {
    assertThat(List.of(add("d"), add("e"), add("f"), add("g"))).containsExactly(192, 153, 128, 109);
    assertThat(held()).containsExactly(110, 110, 110, 110, 110, 109, 109);
    assertThat(voters).containsExactly("a", "b", "c");
  }

  @Test
  void sharesFollowDiskSizesUpToOneCopyOfEverything() {
    disks.putAll(Map.of("d", 100 * DISK, "e", DISK / 2, "f", DISK / 2));

    run();

    assertThat(held()).containsExactly(128, 128, 128, 256, 64, 64);
  }

  @Test
  void aDrainedLeaderHandsOverItsPartitionsAndItsVote() {
    add("d", "e");
    MoveAdmission.requireDrainable("a", machine.layout(), views(), SIZES);

    machine.accept(drain("a", true));

    assertThat(status().getBytesLeft()).isEqualTo(154L << 30);
    assertThat(status().getSecondsLeft()).isEqualTo(39 * 32);
    assertThat(run()).isEqualTo(154);
    assertThat(status().getMembers(0).getIsDrained()).isTrue();
    assertThat(voters).containsExactly("b", "c", "d");
  }

  @Test
  void aDrainIsRejectedUnlessTheOthersCanTakeTheData() {
    assertDrainRejected("three other active members");
    add("d");
    full.add("b");
    assertDrainRejected("b would receive about 65536 MiB, but has room for 0 MiB");
    down.add("b");
    assertDrainRejected("b would receive data, but is unreachable");
  }

  @Test
  void aMemberIsReplacedAfterTheHealDelayAndUsedAgainWhenItReturns() {
    add("d");
    down.add("c");
    assertThat(run()).isZero();

    nowMillis += HEAL_AFTER.toMillis();
    run();
    assertThat(held()).containsExactly(256, 256, 0, 256);
    down.clear();
    run();

    assertThat(held()).containsOnly(192);
    assertThat(voters).containsExactly("a", "b", "d");
  }

  @Test
  void aRemovedMemberIsReplacedAtOnceAndForgotten() {
    add("d");

    disks.remove("c");
    voters.remove("c");
    run();

    assertThat(held()).containsExactly(256, 256, 256);
    assertThat(voters).containsExactly("a", "b", "d");
  }

  @Test
  void healingDoesNotFillADiskAndSaysSo() {
    add("d");
    full.add("b");

    lose("c");

    assertThat(held()).containsExactly(256, 192, 64, 256);
    assertThat(status().getBlockedReason()).isEqualTo("not enough free space on b");
  }

  @Test
  void aZoneGetsOneCopyAndOneVoteEvenWhenAnotherIsLost() {
    machine.accept(zone("d", "west"));
    machine.accept(zone("e", "west"));
    add("d", "e");
    machine.accept(zone("a", "east"));
    machine.accept(zone("b", "east"));
    run();

    lose("c");

    assertThat(machine.layout().partitions())
        .allMatch(
            partition ->
                partition.holders().stream()
                    .sorted()
                    .collect(Collectors.joining())
                    .matches("[ab]c[de]"));
    assertThat(voters).containsExactly("a", "c", "d");
    assertThat(status().getBlockedReason()).contains("the copies of c");
  }

  @Test
  void aRunningUploadDelaysTheFenceUntilItExpires() {
    oldestUploadEpoch = 1;
    assertThat(add("d")).isZero();

    nowMillis += Duration.ofMinutes(45).toMillis();

    assertThat(run()).isEqualTo(192);
  }

  private void assertDrainRejected(String reason) {
    assertThatThrownBy(() -> MoveAdmission.requireDrainable("a", machine.layout(), views(), SIZES))
        .hasMessageContaining(reason);
  }

  private int add(String... names) {
    Stream.of(names).forEach(name -> disks.put(name, DISK));
    return run();
  }

  private void lose(String name) {
    down.add(name);
    run();
    nowMillis += HEAL_AFTER.toMillis();
    run();
  }

  /** Runs for five minutes, and returns the number of finished moves. */
  private int run() {
    int moves = 0;
    for (int round = 0; round < 30; round++) {
      nowMillis += 10_000;
      LayoutCommand next =
          coordinator.next(
              machine.layout(),
              new Coordinator.Observation(views(), () -> SIZES, HEAL_AFTER.toMillis(), nowMillis));
      if (next != null) {
        machine.accept(LayoutMachine.command(next));
      }
      List<Command> finished =
          machine.layout().partitions().stream()
              .filter(each -> each.isMoving() && each.isFenced())
              .map(each -> each.finishMove(idOf(each.incoming())))
              .toList();
      assertThat(machine.applyAll(finished)).allMatch(String::isEmpty);
      moves += finished.size();
      VoterChange change = VoterChange.next(machine.layout(), views(), leader);
      if (change != null) {
        switch (change.kind()) {
          case PROMOTE -> voters.add(change.name());
          case DEMOTE -> voters.remove(change.name());
          case TRANSFER_LEADERSHIP -> leader = change.name();
        }
        assertThat(voters).contains(leader).hasSizeBetween(3, 4);
      }
    }
    return moves;
  }

  private List<MemberView> views() {
    List<MemberView> views = new ArrayList<>();
    disks.forEach(
        (name, bytes) ->
            views.add(
                new MemberView(
                    name,
                    idOf(name),
                    voters.contains(name),
                    down.contains(name)
                        ? null
                        : new MemberView.Report(
                            bytes,
                            full.contains(name) ? bytes / 20 : bytes,
                            oldestUploadEpoch,
                            0))));
    return views;
  }

  private LayoutStatus status() {
    return machine.read(
        rows -> Objects.requireNonNull(new LayoutProgress(_ -> SIZES).status(rows, views())));
  }

  private List<Integer> held() {
    return status().getMembersList().stream().map(MemberShare::getPartitions).toList();
  }
}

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
import dev.trivet.proto.layout.SetZone;
import dev.trivet.proto.log.Command;
import dev.trivet.state.cluster.FeatureLevel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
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

  private final LayoutMachine machine = new LayoutMachine(FeatureLevel.HIGHEST);
  private final Coordinator coordinator = new Coordinator(Duration.ofSeconds(10));
  private final Map<String, Long> disks = new TreeMap<>(Map.of("a", DISK, "b", DISK, "c", DISK));
  private final Set<String> voters = new TreeSet<>(disks.keySet());
  private final Set<String> down = new HashSet<>();
  private final Set<String> full = new HashSet<>();
  private final Map<String, String> moveErrors = new HashMap<>();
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
  void movesBeginWhileTheFenceWaitsForAJournal() {
    disks.put("d", DISK);

    for (int minute = 0; minute < 20; minute++) {
      Coordinator.Observation seen =
          new Coordinator.Observation(views(), () -> SIZES, 0, minute * 60_000L);
      LayoutCommand command = coordinator.next(machine.layout(), seen, /* fenceLimit= */ 0);
      if (command != null) {
        assertThat(command.hasFenceEpoch()).isFalse();
        machine.accept(Command.newBuilder().setLayout(command).build());
      }
    }

    assertThat(machine.layout().countStoredBy("d")).isEqualTo(192);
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
        .allMatch(partition ->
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

  @Test
  void healingPassesOverAFullMemberWhichGetsItsShareOnceItHasRoom() {
    add("d", "e");
    full.add("e");
    lose("d");
    assertThat(held()).containsExactly(205, 205, 205, 0, 153);
    assertThat(status().getBlockedReason()).isEmpty();
    assertThat(run()).isZero();

    full.clear();
    run();
    assertThat(held()).containsExactly(192, 192, 192, 0, 192);
  }

  @Test
  void aSmallMemberExceedsItsShareIfOnlyItHasRoom() {
    disks.putAll(Map.of("a", 100 * DISK, "b", DISK / 3, "c", DISK / 3));
    add("d", "e", "f");
    full.addAll(List.of("e", "f"));
    lose("d");

    assertThat(machine.layout().countStoredBy("d")).isZero();
    assertThat(status().getMovesLeft()).isZero();
  }

  @Test
  void aDrainPassesOverAFullMember() {
    add("d", "e");
    full.add("e");
    MoveAdmission.requireDrainable("a", machine.layout(), views(), SIZES);
    machine.accept(drain("a", true));
    run();

    assertThat(status().getMembers(0).getIsDrained()).isTrue();
  }

  @Test
  void theMovesOfAReceiverThatFillsUpGoToOthers() {
    add("d", "e");
    moveErrors.put("e", "NO_SPACE");
    lose("d");

    assertThat(machine.layout().countStoredBy("d")).isZero();
  }

  @Test
  void aReceiverWithoutProgressBlocksTheMovesThatOnlyItCanTake() {
    add("d");
    moveErrors.put("b", "NO_SPACE");
    lose("c");
    assertThat(status().getBlockedReason()).isEqualTo("not enough free space on b");
    assertThat(status().getSecondsLeft()).isZero();

    moveErrors.put("b", "EXTENT_UNAVAILABLE");
    assertThat(status().getBlockedReason()).contains("to b fail with EXTENT_UNAVAILABLE");
  }

  @Test
  void theStatusSaysWhichLossesCouldBeHealed() {
    disks.put("d", 200L << 30);
    run();
    assertThat(status().getMembersList())
        .map(MemberShare::getIsLossHealable)
        .containsExactly(false, false, false, true);

    disks.put("e", 100L << 30);
    run();
    assertThat(status().getMembersList()).allMatch(MemberShare::getIsLossHealable);
    lose("a");
    assertThat(machine.layout().countStoredBy("a")).isZero();
  }

  @Test
  void theLabelsOfTwoRacksAreAcceptedAndIgnored() {
    add("d");
    Stream.of(zone("a", "east"), zone("b", "east"), zone("c", "west"), zone("d", "west"))
        .forEach(machine::accept);

    assertThat(run()).isZero();
    assertThat(held()).containsOnly(192);
  }

  @Test
  void aLabelIsRejectedIfAZoneWouldHaveNoRoomForItsCopy() {
    disks.put("d", 200L << 30);
    machine.accept(zone("a", "east"));
    run();
    SetZone.Builder east = SetZone.newBuilder().setZone("east");

    MoveAdmission.requireRoomForZone(east.setName("d").build(), machine.layout(), views(), SIZES);
    assertThatThrownBy(() ->
            MoveAdmission.requireRoomForZone(
                east.setName("b").build(), machine.layout(), views(), SIZES))
        .hasMessageContaining("no room for three copies");
  }

  private long heldBytes(String name) {
    return machine.layout().partitions().stream()
        .filter(each -> each.holders().contains(name))
        .mapToLong(each -> SIZES.of(each.number()))
        .sum();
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
              .filter(each ->
                  each.isMoving() && each.isFenced() && !moveErrors.containsKey(each.incoming()))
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
    disks.forEach((name, bytes) ->
        views.add(
            new MemberView(
                name,
                idOf(name),
                voters.contains(name),
                down.contains(name)
                    ? null
                    : new MemberView.Report(
                        bytes,
                        full.contains(name) ? bytes / 20 : bytes - heldBytes(name),
                        oldestUploadEpoch,
                        0,
                        moveErrors.getOrDefault(name, "")))));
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

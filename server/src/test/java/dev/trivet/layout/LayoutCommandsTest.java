package dev.trivet.layout;

import static dev.trivet.layout.LayoutMachine.command;
import static dev.trivet.layout.LayoutMachine.reference;
import static dev.trivet.layout.LayoutMachine.zone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.log.Command;
import dev.trivet.state.cluster.Settings;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import java.util.HexFormat;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LayoutCommandsTest {
  private static final String MOVE = "{ moves { partition: 7 outgoing: 'c' incoming: 'd' } }";
  private static final long D = 4;

  private final LayoutMachine machine = new LayoutMachine();

  LayoutCommandsTest() {
    machine.accept(LayoutMachine.create());
    machine.accept(command("update_member { name: 'd' member_id: 4 }"));
  }

  @Test
  void anEarlierUploadIsAcceptedUntilItsPartitionIsFenced() {
    Layout before = machine.layout();
    machine.accept(command("begin_moves " + MOVE));
    machine.accept(reference(before.newId(7, -1, 1)));

    machine.accept(command("fence_epoch: 2"));

    assertThat(machine.apply(reference(before.newId(7, -1, 2)))).isEqualTo("UPLOAD_EXPIRED");
    machine.accept(reference(before.newId(8, -1, 3)));
    machine.accept(reference(machine.layout().newId(7, -1, 4)));
  }

  @Test
  void aRandomIdFromBeforeTheLayoutIsFencedUnlessItIsReferenced() {
    ExtentId stored = new ExtentId(0x07aa_bbcc_ddee_ff11L, 1);
    machine.accept(reference(stored));

    machine.accept(command("fence_epoch: 1"));

    machine.accept(reference(stored));
    assertThat(machine.apply(reference(new ExtentId(stored.high(), 2))))
        .isEqualTo("UPLOAD_EXPIRED");
  }

  @Test
  void onlyTheCurrentReceiverFinishesAMoveAndOnlyAfterItsFence() {
    machine.accept(command("begin_moves " + MOVE));
    Partition cancelled = machine.layout().partition(7);
    machine.accept(command("cancel_moves " + MOVE));
    machine.accept(command("begin_moves " + MOVE));
    Partition moving = machine.layout().partition(7);

    machine.accept(command("fence_epoch: 2"));
    assertThat(machine.apply(moving.finishMove(D))).isEqualTo("PRECONDITION_FAILED");
    machine.accept(command("fence_epoch: 3"));
    assertThat(machine.apply(cancelled.finishMove(D))).isEqualTo("PRECONDITION_FAILED");
    assertThat(machine.apply(moving.finishMove(D + 1))).isEqualTo("PRECONDITION_FAILED");
    machine.accept(moving.finishMove(D));

    assertThat(machine.layout().partition(7).destinations()).containsExactly("a", "b", "d");
  }

  @Test
  void aRejectedCommandChangesNothing() {
    machine.accept(zone("a", "east"));
    machine.accept(zone("b", "east"));
    Layout before = machine.layout();

    assertThat(
            Stream.of(
                    zone("c", "east"),
                    zone("c", "<b>"),
                    command("drop_member: 'a'"),
                    command(
                        "begin_moves { moves { outgoing: 'c' incoming: 'd' } moves { partition: 256 } }"))
                .map(machine::apply))
        .doesNotContain("");

    assertThat(machine.<@Nullable Layout>read(Layout::in)).isEqualTo(before);
    assertThat(machine.<String>read(rows -> Layout.zoneIn(rows, "c"))).isEmpty();
  }

  @Test
  void sizesAreExactForFewExtentsAndCloseForMany() {
    Random random = new Random(1);
    machine.accept(reference(machine.layout().newId(0, 0, 0)));
    for (int i = 0; i < 400; i++) {
      machine.accept(reference(machine.layout().newId(255, random.nextLong(), i)));
    }

    PartitionSizes sizes = machine.read(PartitionSizes::in);

    assertThat(sizes.of(0)).isEqualTo(LayoutMachine.EXTENT_BYTES);
    assertThat(sizes.of(255) / LayoutMachine.EXTENT_BYTES).isBetween(320L, 480L);
  }

  @ParameterizedTest
  @CsvSource({"999, 0", "-1, 0", "5000, 65535", "5000, -1"})
  void settingsOutOfRangeAreRejected(long healAfterMillis, long bandwidth) {
    Command.Builder change = Command.newBuilder();
    change
        .getChangeSettingsBuilder()
        .setHealAfterMillis(healAfterMillis)
        .setMoveBytesPerSecond(bandwidth);

    assertThat(machine.apply(change.build())).isEqualTo("INVALID_ARGUMENT");
    assertThat(machine.read(Settings::in).getHealAfterMillis()).isEqualTo(1_800_000);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          b20e0712050a030a0161 | create { members { name: "a" } }
          b20e0a1a081001180220012801 | update_member { member_id: 1 capacity_bytes: 2 is_draining: true is_away: true }
          b20e03220161 | drop_member: "a"
          b20e082a060a0161120162 | set_zone { name: "a" zone: "b" }
          b20e0c320a0a0808011201611a0162 | begin_moves { moves { partition: 1 outgoing: "a" incoming: "b" } }
          b20e023a00 | cancel_moves {}
          b20e024002 | fence_epoch: 2
          b20e084a06080110021803 | finish_move { partition: 1 epoch: 2 member_id: 3 }
          b20e025001 | settle: true
          """)
  void aCommandKeepsItsBytes(String golden, String text) {
    assertThat(HexFormat.of().formatHex(command(text).toByteArray())).isEqualTo(golden);
  }
}

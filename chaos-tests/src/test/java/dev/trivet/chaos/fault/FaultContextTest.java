package dev.trivet.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.chaos.environment.MadeUpNodes;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Faults that fail half way, when they are inflicted or when they are undone. */
class FaultContextTest {
  @Test
  void aFaultThatFailsHalfWayLeavesNoNodeThatStandsStill() {
    MadeUpNodes.One first = new MadeUpNodes.One("n1", "127.0.0.1:1", 0);
    MadeUpNodes.One second = new MadeUpNodes.One("n2", "127.0.0.1:2", 1);
    FaultKind pause = Faults.named(List.of("pause-all")).getFirst();

    try (MadeUpNodes nodes = new MadeUpNodes(first, second)) {
      FaultContext scene = new FaultContext(nodes, 1);

      assertThatThrownBy(() -> scene.inflict(pause))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("n2 refuses");
    }

    assertThat(first.standstill().isThere()).isFalse();
  }

  @Test
  void aFaultThatIsInflictedStaysUntilItIsUndone() throws Exception {
    MadeUpNodes.One node = new MadeUpNodes.One("n1", "127.0.0.1:1", 0);

    try (MadeUpNodes nodes = new MadeUpNodes(node)) {
      InjectedFault inflicted =
          new FaultContext(nodes, 1).inflict(Faults.named(List.of("pause-all")).getFirst());

      assertThat(node.standstill().isThere()).isTrue();
      inflicted.undo().undo();
    }

    assertThat(node.standstill().isThere()).isFalse();
  }

  @Test
  void aNodeThatDoesNotGoOnKeepsNoOtherOneStandingStill() throws Exception {
    MadeUpNodes.One first = new MadeUpNodes.One("n1", "127.0.0.1:1", 0);
    MadeUpNodes.One second = new MadeUpNodes.One("n2", "127.0.0.1:2", 0);

    try (MadeUpNodes nodes = new MadeUpNodes(first, second)) {
      InjectedFault inflicted =
          new FaultContext(nodes, 1).inflict(Faults.named(List.of("pause-all")).getFirst());
      first.refuseNext(1);

      assertThatThrownBy(() -> inflicted.undo().undo())
          .isInstanceOf(IOException.class)
          .hasMessageContaining("n1 refuses to go on");
    }

    assertThat(second.standstill().isThere()).isFalse();
  }
}

package dev.trivet.api.edge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class RequestMemoryTest {
  private static final int BUDGET = 1 << 20;

  private final RequestMemory memory = new RequestMemory(BUDGET, BUDGET);

  @Test
  void whileTheBudgetIsHeldOnlySmallRequestsAreAdmitted() {
    RequestMemory.Share first = memory.newShare();
    first.resize(BUDGET * 3 / 4);

    assertThat(memory.newShare().tryAdd(1000)).isTrue();
    assertThatThrownBy(() -> memory.newShare().resize(300_000)).hasMessageContaining("at once");

    first.close();
    assertThat(first.tryAdd(BUDGET)).isTrue();
    assertThat(memory.newShare().tryAdd(BUDGET * 3 / 4)).isTrue();
  }

  @Test
  void theCallsOfOneConnectionLeaveRoomForAnother() {
    SharedBudget.Account connection = memory.newAccount();

    long admitted = IntStream.range(0, 20).filter(_ -> admit(connection)).count();

    assertThat(admitted).isEqualTo(9);
    assertThat(admit(memory.newAccount())).isTrue();
  }

  private boolean admit(SharedBudget.Account connection) {
    RequestMemory.Share share = memory.newShare();
    return share.tryAdd(100_000) && share.moveTo(connection);
  }

  @Test
  void aLargeParserWaitsForAnother() throws InterruptedException {
    AtomicBoolean hasRun = new AtomicBoolean();
    Thread second = new Thread(() -> hasRun.set(memory.parse(BUDGET, () -> true)));

    boolean ranBeside =
        memory.parse(
            2 * BUDGET,
            () -> {
              second.start();
              await().until(() -> second.getState() != Thread.State.RUNNABLE);
              return hasRun.get();
            });
    second.join();

    assertThat(ranBeside).isFalse();
    assertThat(hasRun).isTrue();
  }
}

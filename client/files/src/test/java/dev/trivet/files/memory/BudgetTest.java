package dev.trivet.files.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BudgetTest {
  private static int takeAll(Budget.Share share) {
    int taken = 0;
    while (share.tryAdd(1)) {
      taken++;
    }
    return taken;
  }

  @Test
  void sharesThatGiveNothingBackLeaveEveryOtherItsGuarantee() {
    Budget budget = new Budget(64, 3);

    List<Integer> taken =
        Stream.generate(budget::share).limit(50).map(BudgetTest::takeAll).toList();

    assertThat(taken).startsWith(35, 19, 11).allMatch(each -> each >= 3);
    assertThat(taken.stream().mapToInt(each -> each - 3).sum()).isLessThanOrEqualTo(64);
  }

  @Test
  void aCacheMayUseWhatIsFreeAndYieldsToAnEqualPart() {
    Budget budget = new Budget(100, 0);
    Budget.Share first = budget.share();
    Budget.Share second = budget.share();
    first.set(100);
    assertThat(first.fairLimit()).isEqualTo(100);
    assertThat(second.fairLimit()).isEqualTo(50);

    second.set(10);
    assertThat(first.fairLimit()).isEqualTo(90);
    second.set(70);
    assertThat(first.fairLimit()).isEqualTo(50);
    second.set(0);
    assertThat(first.fairLimit()).isEqualTo(100);
  }
}

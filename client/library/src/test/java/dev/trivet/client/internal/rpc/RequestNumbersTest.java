package dev.trivet.client.internal.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.log.RequestId;
import org.junit.jupiter.api.Test;

final class RequestNumbersTest {
  /** Cancelling a write and giving it a new id may both release the old id. */
  @Test
  void noTwoWritesShareASlotEvenIfAnIdIsReleasedTwice() {
    RequestNumbers numbers = new RequestNumbers();
    RequestId old = take(numbers);
    numbers.release(old);
    numbers.release(old);
    RequestId first = take(numbers);
    numbers.release(old);

    assertThat(take(numbers).getLane()).isNotEqualTo(first.getLane());
  }

  private static RequestId take(RequestNumbers numbers) {
    RequestId taken = numbers.take();
    assertThat(taken).isNotNull();
    return taken;
  }
}

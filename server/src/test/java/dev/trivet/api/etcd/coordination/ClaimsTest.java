package dev.trivet.api.etcd.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Which call deletes the key of a queue entry that several calls share. */
final class ClaimsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("lock/1f");

  private final Claims claims = new Claims();

  @Test
  void theLastOfTheCallsThatWereGivenUpTakesThePlaceAway() {
    claims.begin(KEY);
    claims.begin(KEY);
    // The responses are processed in any order.
    claims.put(KEY, 7, 5);
    claims.put(KEY, 5, 0);

    long first = claims.end(KEY, 0);
    long last = claims.end(KEY, 0);

    assertThat(first).isZero();
    assertThat(last).isEqualTo(7);
    assertThat(claims.end(KEY, 0)).isZero();
  }

  @Test
  void anEntryThatOneCallReturnedStaysWhenAnotherIsCancelled() {
    claims.begin(KEY);
    claims.begin(KEY);
    claims.put(KEY, 5, 0);
    claims.put(KEY, 7, 5);

    assertThat(claims.end(KEY, 5)).isZero();
    assertThat(claims.end(KEY, 0)).isZero();
  }

  /**
   * This node cannot know whether that call, possibly on another node, is still waiting, or what it
   * returned.
   */
  @Test
  void aPlaceThatAnotherCallHasPutBeforeStays() {
    claims.begin(KEY);
    claims.put(KEY, 7, 5);

    assertThat(claims.end(KEY, 0)).isZero();
  }

  @Test
  void aCallThatComesAndGoesDuringARemovalLeavesNoEntry() {
    claims.begin(KEY);
    claims.put(KEY, 5, 0);
    long abandoned = claims.end(KEY, 0);

    // It was put again before the deletion, and so is not deleted.
    claims.begin(KEY);
    claims.put(KEY, 6, 5);
    long next = claims.end(KEY, 0);

    assertThat(abandoned).isEqualTo(5);
    assertThat(next).isZero();
    assertThat(claims.end(KEY, 0)).isEqualTo(6);
    assertThat(claims.end(KEY, 0)).isZero();
  }

  @Test
  void aRecreatedEntryIsNotTheOneThatWasHeld() {
    claims.begin(KEY);
    claims.begin(KEY);
    claims.put(KEY, 5, 0);
    long held = claims.end(KEY, 5);

    // The key was deleted at 6.
    claims.put(KEY, 7, 0);

    assertThat(held).isZero();
    assertThat(claims.end(KEY, 0)).isEqualTo(7);
  }

  @Test
  void aCallThatTookNoPlaceTakesNoneAway() {
    claims.begin(KEY);

    assertThat(claims.end(KEY, 0)).isZero();
  }
}

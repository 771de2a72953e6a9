package dev.trivet.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.state.entry.Change.KeysChanged;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What waits for the dispatcher. */
final class FeedTest {
  private static final int EVENTS = 1_000;
  private static final ByteString HALF_A_MEBIBYTE = ByteString.copyFrom(new byte[512 << 10]);

  private final Feed feed = new Feed(EVENTS);

  @Test
  void largeChangesAreDroppedWhileTheFeedIsNotPolled() {
    for (int revision = 2; revision < 100; revision++) {
      feed.offer(large(revision));
    }

    assertThat(feed.lostRevision()).isEqualTo(99);
    assertThat(feed.poll(EVENTS)).hasSizeBetween(10, 16);
  }

  @Test
  void whatIsTakenMakesRoomForTheNext() {
    for (int revision = 2; revision < 100; revision++) {
      feed.offer(large(revision));

      assertThat(feed.poll(EVENTS)).hasSize(1);
    }

    assertThat(feed.lostRevision()).isZero();
  }

  /** A new value and the one before it. */
  private static KeysChanged large(int revision) {
    KeyValue version = KeyValue.newBuilder().setValue(HALF_A_MEBIBYTE).build();
    return new KeysChanged(
        revision, List.of(Event.newBuilder().setKv(version).setPrevKv(version).build()));
  }
}

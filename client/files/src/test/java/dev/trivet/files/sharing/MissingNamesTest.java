package dev.trivet.files.sharing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class MissingNamesTest {
  private static final long DIRECTORY = 2;
  private static final long OTHER = 3;
  private static final Duration OLD = Duration.ofDays(1);
  private static final ByteString NAME = ByteString.copyFromUtf8("name");
  private static final ByteString NEW = ByteString.copyFromUtf8("new");

  private final AtomicLong nanos = new AtomicLong();
  private final MissingNames names = new MissingNames(nanos::get);

  @Test
  void aNameInAnUnchangedDirectoryGetsALeaseAtOnce() {
    names.added(OTHER, NEW);

    assertThat(names.deservesLease(DIRECTORY, NAME, Duration.ZERO)).isTrue();
  }

  @Test
  void inAGrowingDirectoryOnlyANameThatIsLookedForAllTheTimeGetsALease() {
    names.added(DIRECTORY, NEW);
    skip(Duration.ofMinutes(5));

    assertThat(names.deservesLease(DIRECTORY, NAME, OLD)).isFalse();
    skip(Duration.ofMinutes(5));
    assertThat(names.deservesLease(DIRECTORY, NAME, OLD)).isFalse();
    assertThat(keepsLookingIn(DIRECTORY)).isTrue();
    names.added(DIRECTORY, NEW);
    assertThat(names.deservesLease(DIRECTORY, NAME, OLD)).isFalse();
  }

  @Test
  void aDirectoryGetsNoLeasesForAMinuteAfterAWaitAndForAnHourAfterTheNext() {
    names.delayed(DIRECTORY);
    names.delayed(DIRECTORY);
    assertThat(keepsLookingIn(DIRECTORY)).isFalse();
    skip(MissingNames.PENALTY);
    assertThat(keepsLookingIn(DIRECTORY)).isTrue();

    names.delayed(DIRECTORY);
    skip(MissingNames.MEMORY.dividedBy(2));

    assertThat(keepsLookingIn(DIRECTORY)).isFalse();
    assertThat(keepsLookingIn(OTHER)).isTrue();
    skip(MissingNames.MEMORY);
    assertThat(keepsLookingIn(DIRECTORY)).isTrue();
  }

  @Test
  void afterAWaitEveryYoungDirectoryCountsAsGrowing() {
    names.delayed(DIRECTORY);

    assertThat(names.deservesLease(OTHER, NAME, Duration.ofMinutes(1))).isFalse();
    assertThat(names.deservesLease(OTHER, NAME, OLD)).isTrue();
  }

  /** Returns whether the last of three seconds of lookups gets a lease. */
  private boolean keepsLookingIn(long directory) {
    boolean isLeased = false;
    for (int i = 0; i < 3; i++) {
      skip(Duration.ofSeconds(1));
      isLeased = names.deservesLease(directory, NAME, OLD);
    }
    return isLeased;
  }

  private void skip(Duration time) {
    nanos.addAndGet(time.toNanos());
  }
}

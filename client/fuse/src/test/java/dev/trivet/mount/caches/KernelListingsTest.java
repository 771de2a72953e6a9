package dev.trivet.mount.caches;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.HashCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class KernelListingsTest {
  private static final long DIRECTORY = 2;
  private static final HashCode CONTENT = HashCode.fromInt(1);

  private final AtomicLong nanos = new AtomicLong();
  private final List<Long> dropped = new ArrayList<>();
  private final List<Runnable> background = new ArrayList<>();
  private final KernelListings listings =
      new KernelListings(dropped::add, background::add, nanos::get, false);

  @Test
  void anUnchangedListingIsKeptUntilItsNamesExpire() {
    openCaching();
    fill();
    listings.close(DIRECTORY);

    assertThat(open()).isTrue();
    assertThat(dropped).isEmpty();
    listings.close(DIRECTORY);
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    assertThat(open()).isTrue();
    assertThat(dropped).containsExactly(DIRECTORY);
  }

  @Test
  void aDirectoryWithOtherContentIsListedByRequestsAndThenFilledAnew() {
    openCaching();
    fill();
    listings.close(DIRECTORY);
    HashCode changed = HashCode.fromInt(2);

    assertThat(listings.open(DIRECTORY, () -> changed)).isFalse();
    assertThat(listings.open(DIRECTORY, () -> changed)).isTrue();
    assertThat(dropped).containsExactly(DIRECTORY);
  }

  @Test
  void aDirectoryHasOneCachingHandleAtATime() {
    openCaching();
    listings.listed(DIRECTORY);

    assertThat(open()).isFalse();
  }

  @Test
  void aChangeIsAcknowledgedOnlyOnceAnOpenHandleHasLostItsListing() {
    openCaching();
    fill();

    listings.changed(DIRECTORY, 5);

    assertThat(listings.hasDropped(4)).isTrue();
    assertThat(listings.hasDropped(5)).isFalse();
    background.forEach(Runnable::run);
    assertThat(dropped).containsExactly(DIRECTORY);
    assertThat(listings.hasDropped(5)).isTrue();
  }

  @Test
  void aFillThatAChangeHasOvertakenIsDroppedBeforeItIsComplete() {
    openCaching();
    listings.beginFill(DIRECTORY);

    listings.changed(DIRECTORY, 5);
    listings.endFill(DIRECTORY, CONTENT);

    assertThat(dropped).containsExactly(DIRECTORY);
    assertThat(background).isEmpty();
  }

  @Test
  void aFillThatContinuesAnUnfinishedOneIsDropped() {
    openCaching();
    listings.beginFill(DIRECTORY);

    fill();

    assertThat(dropped).containsExactly(DIRECTORY);
  }

  @Test
  void theHandleOfThePreviousProcessLosesItsListingAndStaysTheOnlyOne() {
    listings.inherit(List.of(DIRECTORY));
    listings.listed(DIRECTORY);

    assertThat(listings.hasDropped(1)).isFalse();
    background.forEach(Runnable::run);
    assertThat(dropped).containsExactly(DIRECTORY);
    assertThat(List.of(open(), open())).containsOnly(false);
  }

  private void openCaching() {
    listings.listed(DIRECTORY);
    assertThat(List.of(open(), open())).containsExactly(false, true);
    assertThat(dropped).containsExactly(DIRECTORY);
    dropped.clear();
  }

  private boolean open() {
    return listings.open(DIRECTORY, () -> CONTENT);
  }

  private void fill() {
    listings.beginFill(DIRECTORY);
    listings.endFill(DIRECTORY, CONTENT);
  }
}

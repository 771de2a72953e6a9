package dev.trivet.mount.caches;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.mount.kernel.SentEntry;
import dev.trivet.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Interleaves lookups of one inode with another mount's changes, on a model of the kernel. */
final class EntryAttributesTest {
  private static final String OUTDATED = "the kernel keeps attributes after their change has ended";
  private static final long INODE = 7;

  enum Bug {
    NONE,
    BEGINS_AFTER_READING,
    ACKNOWLEDGES_AT_ONCE,
    TRUSTS_AN_OLD_KERNEL
  }

  @ParameterizedTest
  @ValueSource(strings = {"6.1.0-37-amd64", "6.13"})
  void theKernelKeepsNoAttributesThatAnAcknowledgedChangeHasOutdated(String release) {
    int kept = 0;
    for (long seed : Seeds.takeWithFixed(200)) {
      kept += new Model(seed, KernelVersion.parse(release), Bug.NONE).run();
    }

    assertThat(kept).isPositive();
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void aPlantedBugIsFound(Bug bug) {
    KernelVersion linux = new KernelVersion(bug == Bug.TRUSTS_AN_OLD_KERNEL ? 6 : 7, 1);

    assertThatThrownBy(
            () -> LongStream.range(0, 500).forEach(seed -> new Model(seed, linux, bug).run()))
        .hasMessageContaining(OUTDATED);
  }

  @Test
  void anUnknownReleaseCountsAsAnOldKernel() {
    assertThat(KernelVersion.parse("unknown").isAtLeast(6, 13)).isFalse();
  }

  private static final class Lookup implements SentEntry {
    int step;
    long begun;
    long kernelVersion;
    long evictions;
    long position;
    boolean isYoung;
    int seconds;

    @Override
    public long inode() {
      return INODE;
    }

    @Override
    public long changeSeconds() {
      return isYoung ? Long.MAX_VALUE : 0;
    }

    @Override
    public void setAttributeSeconds(int seconds) {
      this.seconds = seconds;
    }
  }

  private static final class Model {
    private final long seed;
    private final SplittableRandom random;
    private final Bug bug;
    private final boolean countsEvictions;
    private final EntryAttributes attributes;
    private final List<Lookup> lookups = new ArrayList<>();
    private long nanos;

    // The last change that is in the mount's cache, has been passed on, and is acknowledged.
    private long cached;
    private long notified;
    private long acknowledged;

    /** Whether the inode has just lost a name, which the kernel may drop at any moment. */
    private boolean isYoung;

    // The kernel's state.
    private boolean isKnown;
    private long version;
    private long inodeVersion;
    private long evictions;

    /** The position of the valid attributes; negative if there are none. */
    private long kept = -1;

    Model(long seed, KernelVersion linux, Bug bug) {
      this.seed = seed;
      this.random = new SplittableRandom(seed);
      this.bug = bug;
      this.countsEvictions = linux.isAtLeast(6, 13);
      this.attributes =
          new EntryAttributes(
              _ -> dropAttributes(),
              () -> nanos,
              bug == Bug.TRUSTS_AN_OLD_KERNEL ? new KernelVersion(7, 0) : linux);
    }

    /** Returns after how many steps the kernel had valid attributes. */
    int run() {
      int hits = 0;
      for (int i = 0; i < 300; i++) {
        step();
        hits += kept < 0 ? 0 : 1;
        assertThat(kept < 0 || kept >= acknowledged).as("seed %d: %s", seed, OUTDATED).isTrue();
      }
      return hits;
    }

    private void step() {
      switch (random.nextInt(8)) {
        case 0 -> change();
        case 1 -> {
          if (bug == Bug.ACKNOWLEDGES_AT_ONCE || attributes.hasDropped(notified)) {
            acknowledged = notified;
          }
        }
        case 2 -> {
          if (isKnown && (isYoung || lookups.isEmpty())) {
            isKnown = false;
            kept = -1;
            evictions++;
          }
        }
        case 3 -> {
          if (lookups.isEmpty()) {
            nanos += EntryAttributes.DELIVERY.toNanos();
            isYoung = random.nextBoolean();
          }
        }
        default -> {
          if (lookups.isEmpty() || (lookups.size() < 2 && random.nextInt(8) == 0)) {
            lookups.add(new Lookup());
          }
          advance(lookups.get(random.nextInt(lookups.size())));
        }
      }
    }

    private void change() {
      if (cached == notified) {
        cached++;
      } else {
        attributes.changed(INODE, ++notified);
        var _ = dropAttributes();
      }
    }

    private void advance(Lookup lookup) {
      switch (lookup.step++) {
        case 0 -> {
          lookup.kernelVersion = version;
          lookup.evictions = evictions;
          lookup.begun = attributes.begin();
        }
        case 1 -> {
          lookup.position = cached;
          lookup.isYoung = isYoung;
        }
        case 2 -> {
          long begun = bug == Bug.BEGINS_AFTER_READING ? attributes.begin() : lookup.begun;
          attributes.send(begun, List.of(lookup), () -> {});
        }
        default -> {
          receive(lookup);
          lookups.remove(lookup);
        }
      }
    }

    private void receive(Lookup lookup) {
      boolean isNew = !isKnown;
      isKnown = true;
      if (isNew || inodeVersion <= lookup.kernelVersion) {
        boolean isDistrusted = isNew && countsEvictions && lookup.evictions != evictions;
        inodeVersion = ++version;
        kept = lookup.seconds > 0 && !isDistrusted ? lookup.position : -1;
      }
    }

    private boolean dropAttributes() {
      if (isKnown) {
        inodeVersion = ++version;
        kept = -1;
      }
      return isKnown;
    }
  }
}

package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.MountState;
import dev.trivet.files.content.WriteMemory;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Release;
import dev.trivet.proto.log.Durability;
import dev.trivet.testing.Seeds;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Random file programs on the real mount logic and a real node, with a crash at a random point. The
 * seed chooses the program, the durability, the feature level and the sizes of the mount's caches.
 * The cleaner moves slices between calls, before commands, and after the crash.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class CrashModelIT {
  /** A twentieth of {@code trivet.programs}, because each program uses a real node. */
  private static final int PROGRAMS = Math.max(20, Integer.getInteger("trivet.programs", 0) / 20);

  private static final int STEPS = 150;
  private static final String NOT_A_PREFIX = "the volume is not a prefix that includes each fsync";

  private static InProcessNode node;

  @BeforeAll
  static void startNode() throws Exception {
    node = new InProcessNode();
  }

  @AfterAll
  static void stopNode() throws Exception {
    node.close();
  }

  @Test
  void aCrashLeavesAPrefixThatIncludesEachFsync() {
    for (long seed : Seeds.take(PROGRAMS)) {
      run(seed, () -> request -> request);
    }
    assertThat(node.cleanerCommands()).isGreaterThan(Seeds.take(PROGRAMS).size());
  }

  @Test
  void aJournalThatLetsLaterChangesOvertakeAChmodIsFound() {
    assertThatThrownBy(
            () -> {
              for (long seed = 1; seed <= 1000; seed++) {
                runUnlessFenced(seed, DelayedChmod::new);
              }
            })
        .rootCause()
        .hasMessageContaining(NOT_A_PREFIX);
  }

  /**
   * The cluster rejects a late chmod of a removed file, which fences the mount before any check.
   */
  private static void runUnlessFenced(long seed, Supplier<UnaryOperator<MutateRequest>> bug) {
    try {
      run(seed, bug);
    } catch (AssertionError e) {
      if (!(e.getCause() instanceof TrivetException cause)
          || cause.code() != ErrorCode.SESSION_EXPIRED) {
        throw e;
      }
    }
  }

  /** The planted bug: a command's last chmod is sent only with the next command. */
  private static final class DelayedChmod implements UnaryOperator<MutateRequest> {
    private static final Operation NOTHING =
        Operation.newBuilder().setRelease(Release.getDefaultInstance()).build();

    private @Nullable Operation delayed;

    @Override
    public MutateRequest apply(MutateRequest request) {
      MutateRequest.Builder changed = request.toBuilder();
      if (delayed != null) {
        changed.addOperations(delayed);
        delayed = null;
      }
      for (int i = request.getOperationsCount() - 1; i >= 0 && delayed == null; i--) {
        if (request.getOperations(i).getSetAttributes().hasMode()) {
          delayed = request.getOperations(i);
          changed.setOperations(i, NOTHING);
        }
      }
      return changed.build();
    }
  }

  private static void run(long seed, Supplier<UnaryOperator<MutateRequest>> bug) {
    try {
      run(new Random(new SplittableRandom(seed).nextLong()), bug.get());
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("seed " + seed, e);
    }
  }

  private static void run(Random random, UnaryOperator<MutateRequest> bug) {
    boolean isDurableOnClose = random.nextInt(5) == 0;
    String volume =
        node.newVolume(
            0, isDurableOnClose ? Durability.DURABILITY_CLOSE : Durability.DURABILITY_FSYNC);
    FaultyChannel channel = new FaultyChannel(node.client().channel());
    Random losses = new Random(random.nextLong());
    channel.losesResponse = () -> losses.nextInt(30) == 0;
    FileModel model = new FileModel();
    SortedMap<String, Attributes> unmounted;
    try (TestMount mount = new TestMount(node, volume, settings(random), channel)) {
      unmounted =
          runUntilCrash(
              random, mount, new CrashProgram(random, model, mount, isDurableOnClose), bug);
    }

    node.clean();
    try (TestMount next = new TestMount(node, volume)) {
      assertThat(model.allows(next)).withFailMessage(NOT_A_PREFIX).isTrue();
      if (unmounted != null) {
        assertThat(next.tree()).isEqualTo(unmounted);
      }
    }
    node.purge(volume);
  }

  /**
   * The crash comes before a command, or between two calls, while commands may be in flight.
   *
   * @return all attributes as the mount showed them last; null if it crashed
   */
  private static @Nullable SortedMap<String, Attributes> runUntilCrash(
      Random random, TestMount mount, CrashProgram program, UnaryOperator<MutateRequest> bug) {
    int lastStep = random.nextInt(2 * STEPS);
    AtomicInteger commandsLeft = new AtomicInteger(1 + random.nextInt(STEPS / 2));
    mount.channel.beforeMutate =
        request -> {
          if (commandsLeft.decrementAndGet() == 0) {
            mount.crash();
          }
          node.clean();
          return bug.apply(request);
        };
    try {
      for (int step = 0; step < Math.min(lastStep, STEPS); step++) {
        program.step();
        node.clean();
      }
      if (lastStep < STEPS) {
        mount.crash();
        return null;
      }
      program.finish();
      return mount.tree();
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.SESSION_EXPIRED || commandsLeft.get() > 0) {
        throw e;
      }
      return null;
    }
  }

  private static MountState.Settings settings(Random random) {
    List<Duration> lingers = List.of(Duration.ZERO, Duration.ofMillis(1), TestMount.NEVER);
    return new MountState.Settings(
        new WriteMemory(random.nextInt(4) == 0 ? 700_000 : 64 << 20),
        random.nextBoolean() ? 2000 : 1 << 20,
        lingers.get(random.nextInt(lingers.size())),
        Clock.systemUTC());
  }
}

package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.queue.Futures;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.log.Durability;
import dev.trivet.testing.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Threads of one mount have several mutations in flight, while requests and responses are lost and
 * the cluster rejects some. Each test goes on until these faults have hit the middle of a chain.
 */
@Timeout(value = 4, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class MutationChainsIT {
  private static final int THREADS = 6;

  /** How often each fault must hit a mutation that follows one and is followed by another. */
  private static final int HITS = 5;

  private static InProcessNode node;

  private final Random faults = new Random(Seeds.first());
  private final Set<Long> middles = ConcurrentHashMap.newKeySet();
  private final Set<Long> followers = ConcurrentHashMap.newKeySet();
  private final Set<Long> repeated = ConcurrentHashMap.newKeySet();
  private final Set<Long> spoiled = ConcurrentHashMap.newKeySet();

  @BeforeAll
  static void startNode() throws IOException {
    node = new InProcessNode();
  }

  @AfterAll
  static void stopNode() throws IOException {
    node.close();
  }

  @Test
  void eachCallOnASharedVolumeIsAppliedOnceOrFailsWithoutATrace() {
    String volume = node.newSharedVolume(0);
    Set<String> made = ConcurrentHashMap.newKeySet();
    AtomicIntegerArray appended = new AtomicIntegerArray(THREADS);
    try (SharingMount reader = new SharingMount(node, volume);
        SharingMount writer = new SharingMount(node, volume)) {
      long log = writer.create("log", true);
      writer.flush(log);
      disturb(writer.channel);

      inThreads(thread -> {
        for (int turn = 0; hits(repeated) < HITS || hits(spoiled) < HITS; turn++) {
          String name = (faults.nextInt(4) == 0 ? "spoiled-" : "made-") + thread + "-" + turn;
          assertThat(tryMake(writer, name)).as(name).isEqualTo(name.startsWith("made-"));
          made.add(name.startsWith("made-") ? name : "log");
          byte[] record = {(byte) thread, (byte) appended.getAndIncrement(thread)};
          writer.run(files -> files.append(log, ByteBuffer.wrap(record)));
        }
      });

      assertThat(reader.list()).containsExactlyInAnyOrderElementsOf(made);
      byte[] records = reader.content("log");
      int[] found = new int[THREADS];
      for (int at = 0; at < records.length; at += 2) {
        assertThat(records[at + 1]).isEqualTo((byte) found[records[at]]++);
      }
      assertThat(Arrays.toString(found)).isEqualTo(appended.toString());
    }
  }

  @Test
  void aCrashOfAnExclusiveMountLeavesEachConfirmedWriteAndNoGap() {
    String volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    AtomicIntegerArray synced = new AtomicIntegerArray(THREADS);
    AtomicBoolean hasCrashed = new AtomicBoolean();
    try (TestMount mount = new TestMount(node, volume)) {
      List<OpenFile> files =
          IntStream.range(0, THREADS).mapToObj(each -> mount.create("f" + each)).toList();
      mount.state.changes().drain();
      disturb(mount.channel);

      inThreads(thread -> {
        try {
          for (int size = 0; ; size++) {
            mount.write(files.get(thread), size, new byte[] {valueAt(size)});
            mount.state.files().flush(files.get(thread), Futures::join);
            mount.state.changes().drain();
            synced.set(thread, size + 1);
            if (hits(repeated) >= HITS && !hasCrashed.getAndSet(true)) {
              mount.crash();
            }
          }
        } catch (TrivetException e) {
          assertThat(hasCrashed).as("%s", e).isTrue();
        }
      });
    }

    try (TestMount next = new TestMount(node, volume)) {
      for (int thread = 0; thread < THREADS; thread++) {
        byte[] content = next.content("f" + thread);
        assertThat(content.length).isBetween(synced.get(thread), synced.get(thread) + 1);
        assertThat(IntStream.range(0, content.length)).allMatch(at -> content[at] == valueAt(at));
      }
    }
  }

  private static byte valueAt(int offset) {
    return (byte) (1 + offset % 100);
  }

  private void disturb(FaultyChannel channel) {
    AtomicInteger highest = new AtomicInteger();
    channel.sendsAhead = true;
    channel.losesResponse = () -> faults.nextInt(8) == 0;
    channel.rejection =
        method -> method.equals("Mutate") && faults.nextInt(20) == 0 ? ErrorCode.NO_LEADER : null;
    channel.beforeMutate =
        request -> {
          long number = request.getSequence();
          if (highest.getAndAccumulate((int) number, Math::max) >= number) {
            repeated.add(number);
          }
          if (request.getFollows() != 0) {
            followers.add(number);
          }
          if (followers.contains(request.getFollows())) {
            middles.add(request.getFollows());
          }
          return spoil(request);
        };
  }

  /** Makes the cluster reject some names, as if another mount had removed their directory. */
  private MutateRequest spoil(MutateRequest request) {
    MutateRequest.Builder changed = request.toBuilder();
    for (Operation.Builder operation : changed.getOperationsBuilderList()) {
      if (operation.getMakeNode().getName().toStringUtf8().startsWith("spoiled-")) {
        operation.getMakeNodeBuilder().setParent(1L << 40);
        spoiled.add(request.getSequence());
      }
    }
    return changed.build();
  }

  private long hits(Set<Long> faulty) {
    return faulty.stream().filter(middles::contains).count();
  }

  private static boolean tryMake(SharingMount mount, String name) {
    try {
      mount.run(files -> files.make(SharingMount.node(name, FileTypes.DIRECTORY)));
      return true;
    } catch (TrivetException e) {
      assertThat(e.code()).as("%s", e).isEqualTo(ErrorCode.NO_ENTRY);
      return false;
    }
  }

  private static void inThreads(IntConsumer work) {
    IntStream.range(0, THREADS)
        .mapToObj(thread -> InProcessMounts.inBackground(() -> work.accept(thread)))
        .toList()
        .forEach(CompletableFuture::join);
  }
}

package dev.trivet.chaos.schedule.mounts;

import static dev.trivet.chaos.schedule.Run.atomically;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.files.holders.HolderNetwork;
import dev.trivet.journal.JournalReplay;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import dev.trivet.proto.journal.JournalVoters;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.JournalBarrier;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Three holders that keep entries in a map, and the leader's real replay of them. An append arrives
 * as late as possible: when its response is polled. The real holders have a model of their own.
 */
final class MemoryHolders implements HolderNetwork {
  private static final List<Long> IDS = List.of(1L, 2L, 3L);

  private record Key(long holder, long epoch, long number) {}

  private final MemoryNode node;
  private final Random random;
  private final Map<Key, ByteString> entries = new HashMap<>();

  MemoryHolders(MemoryNode node, Random random) {
    this.node = node;
    this.random = random;
  }

  JournalVoters voters() {
    return JournalVoters.newBuilder()
        .setLogIndex(node.appliedIndex())
        .addAllIds(IDS)
        .addAllAddresses(endpoints())
        .build();
  }

  /** Seals the open journals of the node, or of a copy. */
  static void sealJournals(MemoryNode target) {
    for (JournalRecord journal : target.unclosedJournals()) {
      target.accept(
          Command.newBuilder().setJournal(JournalBarrier.seal(journal, /* force= */ false)));
    }
  }

  /** Replays and closes the sealed journals, without one of the holders. */
  void closeSealedJournals(MemoryNode target) {
    long lost = IDS.get(random.nextInt(IDS.size()));
    JournalReplay replay =
        new JournalReplay(
            command -> target.apply(Command.newBuilder().setJournal(command).build()), _ -> true);
    for (JournalRecord journal = sealed(target); journal != null; journal = sealed(target)) {
      JournalRecord next = journal;
      List<JournalTail> tails =
          IDS.stream().filter(id -> id != lost).map(id -> tail(id, next)).toList();
      assertThat(replay.step(next, tails)).as("the replay makes progress").isTrue();
    }
    assertThat(replay.incompleteCount()).as("abandoned journals").isZero();
  }

  private static @Nullable JournalRecord sealed(MemoryNode target) {
    return target.unclosedJournals().stream()
        .filter(journal -> journal.getState() == JournalRecord.State.SEALED)
        .findFirst()
        .orElse(null);
  }

  private JournalTail tail(long holder, JournalRecord journal) {
    JournalTail.Builder tail = JournalTail.newBuilder();
    for (long number = journal.getApplied() + 1; ; number++) {
      ByteString entry = entries.get(new Key(holder, journal.getEpoch(), number));
      if (entry == null) {
        return tail.setIsEnd(tail.getEntriesCount() == 0).build();
      }
      tail.addEntries(entry);
    }
  }

  private boolean store(long holder, JournalAppend append) {
    JournalRecord journal =
        node.unclosedJournals().stream()
            .filter(each -> each.getEpoch() == append.getEpoch())
            .filter(each -> each.getState() == JournalRecord.State.OPEN)
            .findFirst()
            .orElseThrow(() -> ErrorCode.PRECONDITION_FAILED.exception("the journal is not open"));
    long number = append.getFirst();
    assertThat(number - 1)
        .as("the entry before an append")
        .isLessThanOrEqualTo(journal.getApplied() + tail(holder, journal).getEntriesCount());
    for (ByteString entry : append.getEntriesList()) {
      ByteString earlier = entries.put(new Key(holder, append.getEpoch(), number++), entry);
      assertThat(earlier == null || earlier.equals(entry)).as("an entry never changes").isTrue();
    }
    return true;
  }

  @Override
  public List<String> endpoints() {
    return IDS.stream().map(String::valueOf).toList();
  }

  @Override
  public Connection connect(String endpoint, Duration timeout) {
    return new Link(Long.parseLong(endpoint));
  }

  @Override
  public Waiter newWaiter() {
    return new Waiter() {
      @Override
      public void await(List<Connection> connections, long timeoutNanos) {
        World.pause(random.nextInt(2));
      }

      @Override
      public void close() {}
    };
  }

  private final class Link implements Connection {
    private final long holder;
    private volatile boolean isOpen = true;
    private @Nullable JournalAppend inFlight;

    Link(long holder) {
      this.holder = holder;
    }

    @Override
    public long holder() {
      return holder;
    }

    @Override
    public String memberName() {
      return "n" + holder;
    }

    @Override
    public boolean isOpen() {
      return isOpen;
    }

    @Override
    public int pending() {
      return inFlight == null ? 0 : 1;
    }

    @Override
    public void send(ByteBuffer append) {
      requireOpen();
      assertThat(inFlight).as("the append in flight").isNull();
      try {
        inFlight = JournalAppend.parseFrom(append.duplicate());
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public boolean poll() {
      requireOpen();
      JournalAppend append = inFlight;
      if (append == null || random.nextBoolean()) {
        return false;
      }
      inFlight = null;
      return atomically(() -> store(holder, append));
    }

    private void requireOpen() {
      if (!isOpen) {
        throw ErrorCode.UNREACHABLE.exception("the connection is closed");
      }
    }

    @Override
    public void close() {
      isOpen = false;
    }
  }
}

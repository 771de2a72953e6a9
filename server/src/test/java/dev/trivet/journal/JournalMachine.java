package dev.trivet.journal;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.journal.JournalCheckpoint;
import dev.trivet.proto.journal.JournalCommand;
import dev.trivet.proto.journal.JournalOperations;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import dev.trivet.proto.journal.JournalVoters;
import dev.trivet.proto.journal.ReplayJournal;
import dev.trivet.proto.journal.SealAllJournals;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.state.StateMachine;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A state machine, and the commands of mounts and leaders that use journals. */
final class JournalMachine {
  static final long TTL_MILLIS = 2 * 3_600_000L;

  /** The inode that {@link #openJournal} creates. */
  static final long FILE = 2;

  final Store store = new MemoryDisk().open();
  final StateMachine machine = new StateMachine(store, _ -> true);
  private long millis = 1_000;
  private long term;

  JournalMachine(int level) {
    elect();
    accept(FeatureLevel.raiseTo(level).toBuilder());
  }

  Outcome apply(Command.Builder command) {
    return machine
        .apply(new LogPosition(term, store.applied().index() + 1), millis, List.of(command.build()))
        .outcomes()
        .getFirst();
  }

  Outcome accept(Command.Builder command) {
    Outcome outcome = apply(command);
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    return outcome;
  }

  String error(Command.Builder command) {
    return apply(command).getRefusal().getCode();
  }

  boolean waits(Command.Builder command) {
    return Journals.isWaiting(apply(command));
  }

  long hash() {
    return store.stateHash();
  }

  void elect() {
    term++;
    accept(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
  }

  /** Lets time pass, and does the work that is due. */
  void pass(long elapsedMillis) {
    millis += elapsedMillis;
    accept(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(1_000)));
  }

  void createAndMount(String volume, long session, boolean shared) {
    accept(
        Command.newBuilder()
            .setCreateVolume(CreateVolume.newBuilder().setName(volume).setShared(shared)));
    accept(mount(volume, session));
  }

  /** Creates the file as entry 1, and asks for a journal. Its epoch is 0 if that is declined. */
  JournalRecord openJournal(long session) {
    Command.Builder command = askForJournal(session);
    command
        .getMutateVolumeBuilder()
        .addOperationsBuilder()
        .getMakeNodeBuilder()
        .setParent(1)
        .setName(ByteString.copyFromUtf8("file"))
        .setMode(0100644);
    return accept(command).getMutate().getJournal();
  }

  boolean getsJournal(long session) {
    return accept(askForJournal(session)).getMutate().hasJournal();
  }

  Command.Builder askForJournal(long session) {
    Command.Builder command = mutation(session);
    command
        .getMutateVolumeBuilder()
        .setCheckpoint(JournalCheckpoint.newBuilder().setLast(1).setOpen(true))
        .setVoters(JournalVoters.newBuilder().addIds(1).setLogIndex(store.applied().index()));
    return command;
  }

  /** Replays and closes a sealed journal whose only holder has these entries after entry 1. */
  JournalReplay recover(JournalRecord opened, ByteString... entries) {
    JournalReplay replay =
        new JournalReplay(command -> apply(Command.newBuilder().setJournal(command)), _ -> true);
    for (int step = 0; unclosed(opened) != null; step++) {
      JournalRecord journal = requireNonNull(unclosed(opened));
      assertThat(step).as("steps of the replay").isLessThan(20);
      List<ByteString> rest =
          List.of(entries).subList((int) journal.getApplied() - 1, entries.length);
      assertThat(
              replay.step(
                  journal,
                  List.of(
                      JournalTail.newBuilder()
                          .addAllEntries(rest)
                          .setIsEnd(rest.isEmpty())
                          .build())))
          .isTrue();
    }
    return replay;
  }

  @Nullable JournalRecord unclosed(JournalRecord opened) {
    try (ReadView view = store.view()) {
      return Journals.allUnclosed(view, opened.getVolumeId()).stream().findFirst().orElse(null);
    }
  }

  /** Of the file in a volume or snapshot. */
  String content(String volume) {
    return content(rows -> VolumeView.named(rows, volume));
  }

  String content(Function<Rows, VolumeView> volume) {
    List<Slice> slices =
        read(
            volume.andThen(view ->
                VolumeQueries.slices(view.rows(), view.id(), FILE, 0, Long.MAX_VALUE, 1_000)));
    return ByteString.copyFrom(slices.stream().map(Slice::getInline).toList()).toStringUtf8();
  }

  <T> T read(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }

  static Command.Builder mount(String volume, long session) {
    return Command.newBuilder()
        .setOpenSession(
            OpenSession.newBuilder()
                .setVolume(volume)
                .setSessionId(session)
                .setTtlMillis(TTL_MILLIS)
                .setCanShare(true));
  }

  static Command.Builder mutation(long session, Operation... operations) {
    return Command.newBuilder()
        .setMutateVolume(
            MutateVolume.newBuilder().setSessionId(session).addAllOperations(List.of(operations)));
  }

  /** Each operation is one entry. */
  static Command.Builder checkpoint(JournalRecord journal, long after, Operation... operations) {
    Command.Builder command = mutation(journal.getSessionId(), operations);
    command
        .getMutateVolumeBuilder()
        .getCheckpointBuilder()
        .setEpoch(journal.getEpoch())
        .setAfter(after)
        .setLast(after + operations.length);
    return command;
  }

  static Command.Builder seal(JournalRecord journal) {
    return Command.newBuilder().setJournal(JournalBarrier.seal(journal, /* force= */ false));
  }

  static Command.Builder sealAll() {
    return Command.newBuilder()
        .setJournal(JournalCommand.newBuilder().setSealAll(SealAllJournals.getDefaultInstance()));
  }

  static Command.Builder replay(JournalRecord journal, Operation operation) {
    ReplayJournal.Builder replay =
        ReplayJournal.newBuilder()
            .setPosition(JournalReplay.positionOf(journal))
            .addEntries(JournalOperations.newBuilder().addOperations(operation));
    return Command.newBuilder().setJournal(JournalCommand.newBuilder().setReplay(replay));
  }

  static Command.Builder close(JournalRecord journal) {
    return Command.newBuilder()
        .setJournal(JournalCommand.newBuilder().setClose(JournalReplay.positionOf(journal)));
  }

  static Operation append(String text) {
    Slice.Builder slice =
        Slice.newBuilder().setLength(text.length()).setInline(ByteString.copyFromUtf8(text));
    return Operation.newBuilder()
        .setWrite(Write.newBuilder().setInode(FILE).setAppend(true).addSlices(slice))
        .build();
  }

  static ByteString entry(Operation... operations) {
    return JournalOperations.newBuilder()
        .addAllOperations(List.of(operations))
        .build()
        .toByteString();
  }
}

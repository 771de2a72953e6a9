package dev.trivet.chaos.plant;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.files.queue.Invariant;
import dev.trivet.files.queue.MutedLog;
import dev.trivet.files.queue.Scenario;
import dev.trivet.proto.journal.JournalRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The journal's model finds bugs that are planted in the real classes' bytecode. */
@ExtendWith(MutedLog.class)
@Tag("long")
final class JournalBugsTest {
  private static final String EPOCH = "dev.trivet.journal.HeldEpoch";
  private static final String HOLDER = "dev.trivet.journal.JournalHolder";
  private static final String SERVICE = "dev.trivet.journal.HolderService";
  private static final String REPLAY = "dev.trivet.journal.JournalReplay";
  private static final String QUORUM = "dev.trivet.files.queue.AppendQuorum";
  private static final String JOURNALS = "dev.trivet.state.journals.Journals";
  private static final String COMMANDS = "dev.trivet.state.volumes.JournalCommands";
  private static final String SWEEPER = "dev.trivet.extents.ExtentGarbageCollector";
  private static final String PAYLOAD = "dev.trivet.files.queue.Payload";
  private static final ClassDesc STATE = ClassDesc.of(JournalRecord.State.class.getName());

  @Test
  void anAcknowledgementBeforeTheSyncIsFound() {
    assertFound(
        Scenario.POWER_CUT,
        Invariant.ACKNOWLEDGED_IS_SYNCED,
        call(EPOCH, "append", "sync", CodeBuilder::pop2));
  }

  @Test
  void aTailBeforeTheSealIsAppliedIsFound() {
    assertFound(
        Scenario.SEAL_RACES_APPENDS,
        Invariant.TAIL_FOLLOWS_SEAL,
        call(SERVICE, "tail", "getState", code -> code.pop().getstatic(STATE, "SEALED", STATE)),
        // Local 5 is the required state. A holder now takes its journal to be sealed whenever that
        // is asked.
        call(
            HOLDER,
            "require",
            "getState",
            code ->
                code.aload(5)
                    .getstatic(STATE, "SEALED", STATE)
                    .ifThenElse(
                        Opcode.IF_ACMPEQ,
                        tail -> tail.pop().aload(5),
                        append ->
                            append.invokevirtual(
                                ClassDesc.of(JournalRecord.class.getName()),
                                "getState",
                                MethodTypeDesc.of(STATE)))));
  }

  @Test
  void servingAfterARestartWithoutTheBarrierIsFound() {
    ClassDesc holder = ClassDesc.of(HOLDER);
    assertFound(
        Scenario.RESTART_AFTER_SEAL,
        Invariant.TAIL_FOLLOWS_SEAL,
        call(
            SERVICE,
            "append",
            "isStarted",
            code -> code.invokevirtual(holder, "start", ConstantDescs.MTD_void).iconst_1()));
  }

  @Test
  void aCloseFromOneResponseIsFound() {
    assertFound(
        Scenario.RESTART_AFTER_SEAL,
        Invariant.NO_FSYNC_IS_LOST,
        call(REPLAY, "isAtEnd", "getHoldersCount", code -> code.pop().iconst_1()));
  }

  @Test
  void aCloseThatNeedsEveryHolderIsFound() {
    assertFound(
        Scenario.LOST_DATA,
        Invariant.QUORUM_MAKES_PROGRESS,
        call(REPLAY, "isAtEnd", "getHoldersCount", code -> code.pop().iconst_5()));
  }

  @Test
  void anFsyncOnOneHolderIsFound() {
    assertFound(
        Scenario.LOST_DATA,
        Invariant.NO_FSYNC_IS_LOST,
        instead(QUORUM, "majority", code -> code.iconst_1().ireturn()));
  }

  @Test
  void anEndAfterALostSegmentIsFound() {
    assertFound(
        Scenario.LOST_DATA,
        Invariant.LOSS_IS_NOT_END,
        call(HOLDER, "tail", "getDamagedEpoch", code -> code.pop().lconst_0()));
  }

  @Test
  void discardingAnUnappliedEntryIsFound() {
    assertFound(
        Scenario.LAGGING_FOLLOWER,
        Invariant.ONLY_APPLIED_IS_DISCARDED,
        Edit.first(
            EPOCH, signature(EPOCH, "discard"), code -> code.lload(1).lconst_1().ladd().lstore(1)),
        Edit.first(
            EPOCH,
            signature(EPOCH, "discard"),
            code ->
                code.aload(0)
                    .lconst_0()
                    .putfield(ClassDesc.of(EPOCH), "discarded", ConstantDescs.CD_long)));
  }

  @Test
  void aTailFromTheWrongEntryIsFound() {
    assertFound(
        Scenario.CHECKPOINT_RACES_REPLAY,
        Invariant.NUMBER_IDENTIFIES_CHANGE,
        Edit.first(EPOCH, signature(EPOCH, "read"), code -> code.lconst_1().lstore(1)));
  }

  @Test
  void aReplayFromAnOutdatedPositionIsFound() {
    // Right for the first replay of the model's journal, which starts after entry 1.
    assertFound(
        Scenario.DEPOSED_LEADER,
        Invariant.STORE_IS_PREFIX,
        call(COMMANDS, "replay", "getApplied", code -> code.pop().lconst_1()));
  }

  @Test
  void aSnapshotThatIgnoresTheJournalIsFound() {
    assertFound(
        Scenario.SNAPSHOT,
        Invariant.OTHERS_WAIT_FOR_CLOSE,
        instead(JOURNALS, "requireClosed", CodeBuilder::return_));
  }

  @Test
  void aJournalOnOutdatedVotersIsFound() {
    assertFound(
        Scenario.MEMBERSHIP,
        Invariant.OTHERS_WAIT_FOR_CLOSE,
        call(JOURNALS, "open", "getLogIndex", code -> code.pop().loadConstant(Long.MAX_VALUE)));
  }

  @Test
  void anEarlySweepOfAnEntrysExtentIsFound() {
    assertFound(
        Scenario.LONG_OUTAGE,
        Invariant.NAMED_EXTENT_IS_KEPT,
        call(
            SWEEPER,
            "uploadsExpiredBefore",
            "oldestOpeningMillis",
            code -> code.pop().loadConstant(Long.MAX_VALUE)));
  }

  @Test
  void anEntryWithAnExpiredUploadIsFound() {
    assertFound(
        Scenario.OLD_UPLOAD,
        Invariant.NAMED_EXTENT_IS_KEPT,
        call(
            PAYLOAD,
            "meetsTermsOf",
            "getMaxUploadAgeMillis",
            code -> code.pop().loadConstant(Long.MAX_VALUE)));
  }

  @Test
  void aFenceThatIgnoresTheJournalIsFound() {
    assertFound(
        Scenario.FENCED_UPLOAD,
        Invariant.NAMED_EXTENT_IS_KEPT,
        instead(JOURNALS, "sealBefore", code -> code.iconst_0().ireturn()));
  }

  @Test
  void anEntryWithAnUploadFromBeforeTheLayoutIsFound() {
    assertFound(
        Scenario.FENCED_UPLOAD,
        Invariant.NAMED_EXTENT_IS_KEPT,
        call(
            PAYLOAD,
            "meetsTermsOf",
            "getLastLayoutEpoch",
            code -> code.pop().loadConstant(Long.MAX_VALUE)));
  }

  private static void assertFound(Scenario scenario, Invariant invariant, Edit... edits) {
    ClassLoader loader = new EditedClasses(List.of(edits));

    assertThatThrownBy(() ->
            ((Runnable)
                    loader.loadClass(Scenario.class.getName()).getField(scenario.name()).get(null))
                .run())
        .hasMessageStartingWith(invariant + " is violated")
        .hasMessageContaining("after:\n  ");
  }

  private static Edit call(String owner, String method, String called, Consumer<CodeBuilder> code) {
    return Edit.call(owner, signature(owner, method, each -> calls(each, called)), called, code);
  }

  private static Edit instead(String owner, String method, Consumer<CodeBuilder> code) {
    return Edit.instead(owner, signature(owner, method), code);
  }

  private static boolean calls(MethodModel method, String called) {
    return method
        .code()
        .orElseThrow()
        .elementStream()
        .anyMatch(
            each -> each instanceof InvokeInstruction call && call.name().equalsString(called));
  }

  private static String signature(String owner, String method) {
    return signature(owner, method, _ -> true);
  }

  private static String signature(String owner, String method, Predicate<MethodModel> overload) {
    List<String> found =
        ClassFile.of().parse(bytecode(owner)).methods().stream()
            .filter(each -> each.methodName().equalsString(method))
            .filter(overload)
            .map(each -> method + each.methodType().stringValue())
            .toList();
    assertThat(found).as("methods %s.%s", owner, method).hasSize(1);
    return found.getFirst();
  }

  private static byte[] bytecode(String name) {
    try (InputStream in =
        requireNonNull(
            JournalBugsTest.class.getResourceAsStream("/" + name.replace('.', '/') + ".class"),
            name)) {
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Reloads the model, the sweeper and the journal's classes, and the state machine if it is
   * edited.
   */
  private static final class EditedClasses extends ClassLoader {
    private static final String STATE_MACHINE = "dev.trivet.state.";

    private final List<Edit> edits;
    private final List<String> packages =
        new ArrayList<>(List.of("dev.trivet.journal.", "dev.trivet.files.queue.", SWEEPER));

    EditedClasses(List<Edit> edits) {
      super(JournalBugsTest.class.getClassLoader());
      this.edits = edits;
      if (edits.stream().anyMatch(edit -> edit.owner().startsWith(STATE_MACHINE))) {
        packages.add(STATE_MACHINE);
      }
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve)
        throws ClassNotFoundException {
      if (packages.stream().noneMatch(name::startsWith)) {
        return super.loadClass(name, resolve);
      }
      Class<?> known = findLoadedClass(name);
      if (known != null) {
        return known;
      }
      List<Edit> own = edits.stream().filter(edit -> edit.owner().equals(name)).toList();
      byte[] code = own.isEmpty() ? bytecode(name) : Edit.apply(own, bytecode(name), this);
      return defineClass(name, code, 0, code.length);
    }
  }
}

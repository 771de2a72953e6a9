package dev.trivet.chaos.plant;

import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.MTD_void;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.schedule.Schedules;
import dev.trivet.chaos.schedule.Schedules.Result;
import dev.trivet.chaos.schedule.Schedules.Schedule;
import dev.trivet.chaos.schedule.mounts.Scenario;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.StoredFiles;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.feed.ChangeFollower;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.LockEpoch;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.instruction.MonitorInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Controlled schedules find bugs that are planted in the bytecode of the mount and the leader. The
 * seeds are the same in every run, and the search ends at the first that fails.
 */
@Tag("system")
final class ThreadBugsTest {
  /** Many times what any bug needs, because any change of the mount changes all schedules. */
  private static final int MAX_SCHEDULES = 1000;

  @SuppressWarnings("NullAway.Init") // Set before all tests.
  private static Schedules schedules;

  @BeforeAll
  static void instrument(@TempDir Path directory) throws IOException {
    schedules = Schedules.in(directory).withoutAssertions();
  }

  /** The clock is read under the cache's lock, and now takes the follower's. */
  @Test
  void aLockInversionIsFoundAndReplayed() throws Exception {
    Edit inversion =
        Edit.first(
            Changes.class.getName(),
            "now()J",
            code ->
                code.aload(0)
                    .invokevirtual(of(Changes.class), "store", returning(StoredFiles.class))
                    .invokevirtual(
                        of(StoredFiles.class), "follower", returning(ChangeFollower.class))
                    .invokestatic(
                        of(ChangeFeed.class), "getDefaultInstance", returning(ChangeFeed.class))
                    .invokevirtual(
                        of(ChangeFollower.class),
                        "apply",
                        MethodTypeDesc.of(CD_void, of(ChangeFeed.class))));

    Result result = findAndReplay(inversion, Scenario.FEED_AGAINST_WRITE);

    // Fray reports the deadlock itself unless only background threads are left in it.
    assertThat(result.output())
        .containsAnyOf("DeadlockException", "has not finished in time")
        .contains("Changes.now", "ChangeFollower.apply");
  }

  /** A committed layer now leaves the file's buffer without the cache's lock. */
  @Test
  void aRemovedSynchronizedIsFoundAndReplayed() throws Exception {
    Edit unlocked =
        new Edit(
            OpenFile.class.getName(),
            "entryCommitted(J" + OperationResult.class.descriptorString() + ")V",
            places ->
                (code, element) -> {
                  if (element instanceof MonitorInstruction) {
                    places.incrementAndGet();
                    code.pop();
                  } else {
                    code.with(element);
                  }
                });

    Result result = findAndReplay(unlocked, Scenario.FSYNC_AGAINST_CHECKPOINT);

    assertThat(requireNonNull(result.failed()).detail())
        .as(result.output())
        .isNotIn("DeadlockException", "FrayInternalError");
  }

  /** The first report of an epoch now counts as the last. */
  @Test
  @Tag("long")
  void aGrantBeforeTheLastReportIsFound() throws Exception {
    String locks = "dev.trivet.filelocks.VolumeLocks";
    Edit early =
        Edit.call(
            locks,
            "report(%sL%s$Holder;)L%s;"
                .formatted(
                    LocksRequest.class.descriptorString(),
                    locks.replace('.', '/'),
                    locks.replace('.', '/').replace("VolumeLocks", "LockResult")),
            "remove",
            code -> code.pop().invokeinterface(of(Set.class), "clear", MTD_void).iconst_1());

    assertThat(find(early, Scenario.LOCKS_THROUGH_FAULTS).output())
        .containsAnyOf("holders of the lock", "the records under a lock");
  }

  /** An unlock no longer waits for the write-back. */
  @Test
  @Tag("long")
  void anUnlockThatOvertakesItsWriteIsFound() throws Exception {
    Edit unflushed =
        Edit.instead(
            "dev.trivet.files.locks.ClusterLocks", "flushQuietly()V", CodeBuilder::return_);

    assertThat(find(unflushed, Scenario.LOCKS_THROUGH_FAULTS).output())
        .contains("the records under a lock");
  }

  /** An unlock no longer names the holder's last change, which a deposed leader lacks. */
  @Test
  @Tag("long")
  void anUnlockThatOvertakesItsWriteAtADeposedLeaderIsFound() throws Exception {
    Edit unnamed =
        Edit.call(
            "dev.trivet.files.locks.MemoryLocks",
            "request(%s)%s"
                .formatted(
                    LockEpoch.class.descriptorString(),
                    LocksRequest.Builder.class.descriptorString()),
            "lastPosition",
            code -> code.pop().lconst_0());

    assertThat(find(unnamed, Scenario.UNLOCK_AT_DEPOSED_LEADER).output())
        .contains("the records under a lock");
  }

  private static Result find(Edit bug, Scenario scenario) throws Exception {
    return find(schedules.replacing(bug.owner(), edited(bug)), scenario);
  }

  private static Result find(Schedules planted, Scenario scenario) throws Exception {
    Result search = planted.run(1, MAX_SCHEDULES, scenario);
    System.out.println(
        "found by " + requireNonNull(search.failed(), "no schedule has found the bug"));
    return search;
  }

  /** The replay is the first run of a new JVM, and must switch threads at the same steps. */
  private static Result findAndReplay(Edit bug, Scenario scenario) throws Exception {
    Schedules planted = schedules.replacing(bug.owner(), edited(bug));

    Result search = find(planted, scenario);
    Schedule found = requireNonNull(search.failed());
    Result replay = planted.run(found.seed(), 1, scenario);

    assertThat(replay.failed()).as(replay.output()).isEqualTo(found);
    return search;
  }

  private static byte[] edited(Edit edit) throws IOException {
    ClassLoader loader = ThreadBugsTest.class.getClassLoader();
    try (InputStream code =
        requireNonNull(loader.getResourceAsStream(edit.owner().replace('.', '/') + ".class"))) {
      return Edit.apply(List.of(edit), code.readAllBytes(), loader);
    }
  }

  private static ClassDesc of(Class<?> type) {
    return ClassDesc.of(type.getName());
  }

  private static MethodTypeDesc returning(Class<?> type) {
    return MethodTypeDesc.of(of(type));
  }
}

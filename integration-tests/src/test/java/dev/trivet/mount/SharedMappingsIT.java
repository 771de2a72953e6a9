package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.Python;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.log.UpdateVolume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Programs that map the files of a shared volume. */
@Tag("system")
final class SharedMappingsIT extends KernelMounts {
  /** Runs each line of its input, and prints the value of {@code result} or the error. */
  private static final String INTERPRETER = Python.file("python/shared_mappings/interpreter.py");

  private static final String OPEN = "f = os.open('data', os.O_RDWR | os.O_CREAT); ";
  private static final String MAP = OPEN + "m = mmap.mmap(f, 4096); ";
  private static final String CREATE = OPEN + "os.write(f, bytes(4096)); os.close(f)";
  private static final String CLOSE = "m.close(); os.close(f)";

  private final String volume = node.newSharedVolume(0);

  @ParameterizedTest
  @CsvSource({"True, true", "False, false"})
  void aSecondLmdbReplicaFailsUntilTheFirstHasEnded(String hasDirectory, boolean startsAlone)
      throws Exception {
    ForeignProgram.pythonWith("lmdb");
    String open = "import lmdb; db = lmdb.open('db', subdir=" + hasDirectory + ")";
    String put = "with db.begin(write=True) as txn: txn.put(os.urandom(8), b'')";
    Process first = replica();
    Process second = startsAlone ? first : replica();
    // After a restart, the stored lock file is valid although its pages are not written back.
    succeed(first, open, put, "db.close()", open);
    second = startsAlone ? replica() : second;

    assertThat(ask(second, open)).contains("No locks available");
    succeed(first, put, "db.close()");
    succeed(second, open, put);

    assertThat(ask(second, "result = db.stat()['entries']")).isEqualTo("3");
    assertThat(conflicts()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"fcntl.flock(f, fcntl.LOCK_SH)", "fcntl.lockf(f, fcntl.LOCK_SH, 9, 70)"})
  void anyFileThatIsStoredIntoUnderASharedLockStaysOnOneMount(String lock) throws Exception {
    Process first = replica();
    Process second = replica();
    succeed(first, CREATE, MAP + lock, "m[0] = 1; m.flush()");

    assertThat(ask(second, MAP + lock)).contains("No locks available");
    succeed(first, CLOSE);
    assertThat(ask(second, lock + "; result = m[0]")).isEqualTo("1");
  }

  @Test
  void aDowngradeAfterMsyncLetsOtherMountsRead() throws Exception {
    Process first = replica();
    Process second = replica();
    String share = "fcntl.flock(f, fcntl.LOCK_SH)";

    succeed(first, CREATE, MAP + "fcntl.flock(f, fcntl.LOCK_EX); m[0] = 1; m.flush()", share);

    assertThat(ask(second, MAP + share + "; result = m[0]")).isEqualTo("1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "fcntl.flock(f, fcntl.LOCK_EX); m[0] += 1; fcntl.flock(f, fcntl.LOCK_UN)",
        "fcntl.lockf(f, fcntl.LOCK_EX, 8); m[0] += 1; fcntl.lockf(f, fcntl.LOCK_UN, 8)",
        "g = open('lock', 'a'); fcntl.flock(g, fcntl.LOCK_EX); m[0] += 1; g.close()"
      })
  void storesUnderAnExclusiveLockReachTheNextHolderWithoutMsync(String increment) throws Exception {
    List<Process> replicas = List.of(replica(), replica());
    succeed(replicas.getFirst(), CREATE, MAP);
    succeed(replicas.getLast(), MAP);

    for (int turn = 0; turn < 10; turn++) {
      succeed(replicas.get(turn % 2), increment);
    }

    assertThat(ask(replicas.getLast(), "result = m[0]")).isEqualTo("10");
    assertThat(conflicts()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"m[0] = 1; m.flush()", "m[0] = 1; " + CLOSE, "os.write(f, b'x'); os.fsync(f)"})
  void mappedPagesThatMayUndoAnotherMountsWriteAreAFindingUntilItIsDismissed(String write)
      throws Exception {
    Process first = replica();
    Process second = replica();
    succeed(first, CREATE, MAP);

    succeed(second, MAP + "m[1] = 2");
    succeed(first, write);
    succeed(second, CLOSE);

    String inode = ask(first, "result = os.stat('data').st_ino");
    await().until(() -> !conflicts().isEmpty());
    assertThat(conflicts().getFirst().getNextStep()).contains("-inum " + inode + "'");
    var _ =
        node.client()
            .volumes()
            .update(UpdateVolume.newBuilder().setName(volume).setDismissConflict(true).build());
    assertThat(conflicts()).isEmpty();
  }

  @Test
  void mountsThatTakeTurnsByClosingOrLockingLoseNothingAndCauseNoFinding() throws Exception {
    List<Process> replicas = List.of(replica(), replica());
    succeed(replicas.getFirst(), CREATE);

    for (int turn = 0; turn < 6; turn++) {
      succeed(replicas.get(turn % 2), "idle = open('data')", MAP + "m[0] += 1; " + CLOSE);
    }
    succeed(replicas.getFirst(), MAP);
    succeed(replicas.getLast(), MAP + "os.fchmod(f, 0o600)");
    succeed(replicas.getFirst(), "m[0] += 1; m.flush()");
    for (int turn = 0; turn < 6; turn++) {
      succeed(
          replicas.get(turn % 2),
          "fcntl.lockf(f, fcntl.LOCK_EX); m[0] += 1; m.flush(); fcntl.lockf(f, fcntl.LOCK_UN)");
    }

    assertThat(ask(replicas.getLast(), "result = m[0]")).isEqualTo("13");
    assertThat(conflicts()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"maildir, false", "maildir, true", "mdbox, true"})
  void dovecotStoresAndReadsMail(String format, boolean hasTwoMounts) throws Exception {
    ForeignProgram.SETPRIV.require();
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    Mounted first = mount(volume);
    Mounted second = hasTwoMounts ? mount(volume) : first;
    String setting = hasLinux(6, 6) ? "" : "mmap_disable=yes";
    String script =
        Python.set("imap", ForeignProgram.DOVECOT_IMAP.require())
            + Python.set("other", second.directory())
            + Python.set("form", format)
            + Python.set("setting", setting)
            + Python.file("python/shared_mappings/dovecot.py");

    String mails = run(first, script);

    assertThat(mails).isEqualTo("40");
    assertThat(folder.resolve("log")).content().doesNotContain("Error");
    assertThat(conflicts()).isEmpty();
  }

  /** An interpreter on a new mount. */
  private Process replica() throws IOException {
    return start(mount(volume), INTERPRETER);
  }

  private static String ask(Process replica, String line) throws IOException {
    replica.outputWriter().append(line).append('\n').flush();
    return replica.inputReader().readLine();
  }

  private static void succeed(Process replica, String... lines) throws IOException {
    for (String line : lines) {
      assertThat(ask(replica, line)).as(line).isEqualTo("ok");
    }
  }

  private List<Finding> conflicts() {
    return node.client().cluster().status().getVerdict().getFindingsList().stream()
        .filter(finding -> finding.getKind() == Finding.Kind.MAPPED_CONFLICT)
        .filter(finding -> finding.getText().contains(volume + " "))
        .toList();
  }
}

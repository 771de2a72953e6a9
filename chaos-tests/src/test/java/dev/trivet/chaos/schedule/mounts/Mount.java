package dev.trivet.chaos.schedule.mounts;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.files.MountState;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.content.WriteMemory;
import dev.trivet.files.holders.HolderNetwork;
import dev.trivet.files.locks.ProcessLock;
import dev.trivet.files.posix.OpenFlags;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.sharing.FrontEnd;
import dev.trivet.posix.InodeRules;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.resume.SavedLock;
import dev.trivet.proto.sharing.LockRange;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;

/** The real file system of a mount, with the calls of a program. All files are in the root. */
final class Mount {
  private static final OpenFlags O_RDWR = new OpenFlags(2);
  private static final LockRange WHOLE_FILE =
      LockRange.newBuilder().setEnd(Long.MAX_VALUE).setIsExclusive(true).build();

  final MountState state;
  final VolumeFiles files;
  final MemorySession session;

  Mount(MemorySession session, HolderNetwork holders) {
    this.session = session;
    InstantSource virtualTime = () -> Instant.ofEpochMilli(System.currentTimeMillis());
    MountState.Settings usual = MountState.Settings.of(WriteMemory.ofHeap());
    this.state =
        MountState.openShared(
            session,
            holders,
            new MountState.Settings(
                usual.budget(),
                usual.cacheBytes(),
                usual.linger(),
                virtualTime.withZone(ZoneOffset.UTC)));
    this.files = new VolumeFiles(state);
  }

  Mount join() {
    files.sharing().join(FrontEnd.NONE, Duration.ofMinutes(1));
    return this;
  }

  /** Commits everything and ends the process, but not its session. Returns its locks. */
  List<SavedLock> suspend() {
    files.syncAll();
    files.commitAll();
    List<SavedLock> locks = files.locks().save();
    kill();
    return locks;
  }

  Mount resume(List<SavedLock> locks, List<Long> openFiles) {
    files
        .sharing()
        .resume(FrontEnd.NONE, session.base, locks, () -> openFiles.forEach(files::open));
    return this;
  }

  void kill() {
    session.abandon();
    files.close();
  }

  static MakeNode fileNamed(String name) {
    return MakeNode.newBuilder()
        .setParent(InodeRules.ROOT)
        .setName(ByteString.copyFromUtf8(name))
        .setMode(0100644)
        .build();
  }

  /** Returns the inode, which is open. */
  long create(String name) {
    return files.create(fileNamed(name), O_RDWR).getInode();
  }

  long open(String name) {
    long inode =
        requireNonNull(files.lookup(InodeRules.ROOT, ByteString.copyFromUtf8(name)), name)
            .getInode();
    files.open(inode);
    return inode;
  }

  void write(long inode, long offset, ByteBuffer data) {
    int length = data.remaining();
    assertThat(files.write(inode, offset, data, /* mayBeShort= */ true)).isEqualTo(length);
  }

  /** Reads up to the size that the file has first. */
  ByteBuffer read(long inode) {
    ByteBuffer content = ByteBuffer.allocate((int) files.attributes(inode).getSizeBytes());
    files.read(inode, 0, content);
    return content.flip();
  }

  /** Opens, reads and closes. */
  ByteBuffer read(String name) {
    long inode = open(name);
    ByteBuffer content = read(inode);
    files.close(inode);
    return content;
  }

  /** Closes a descriptor that was open for writing. */
  void close(long inode) {
    files.flush(inode, Futures::join);
    files.close(inode);
  }

  void lock(long inode, long owner) throws InterruptedException {
    files.locks().lock(inode, new ProcessLock(owner, owner, 0, WHOLE_FILE), session::isOver);
  }

  boolean tryLock(long inode, long owner) {
    return files.locks().tryLock(inode, new ProcessLock(owner, owner, 0, WHOLE_FILE));
  }

  void unlock(long inode, long owner) {
    files.locks().unlock(inode, owner, WHOLE_FILE);
  }

  /** Commits everything, and checks that no write was dropped. */
  void unmount() {
    if (!session.isOver()) {
      files.syncAll();
      assertThat(files.lostWrites()).as("files with lost writes").isEmpty();
      assertThat(files.uncommittedBytes()).as("uncommitted bytes").isZero();
      session.close();
      files.close();
    }
  }
}

package dev.trivet.nio.internal.vfs;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.session.ClientSession;
import dev.trivet.errors.Errno;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.MountState;
import dev.trivet.files.PeriodicWriteBack;
import dev.trivet.files.SessionOutcome;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.content.WriteMemory;
import dev.trivet.files.locks.ProcessLock;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.files.sharing.FrontEnd;
import dev.trivet.files.threads.Threads;
import dev.trivet.posix.Modes;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.etcd.ClusterGrpc;
import dev.trivet.proto.etcd.MemberListRequest;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.VolumeChange;
import java.time.Duration;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The session and the file system that a FUSE mount also runs on. Methods may wait through an
 * outage of any length, unless they say otherwise. Thread-safe.
 */
final class MountedSession {
  private static final Logger LOG = LoggerFactory.getLogger(MountedSession.class);
  private static final WriteMemory WRITE_MEMORY = WriteMemory.ofHeap();

  private record SharedVolume(long clusterId, long volumeId) {}

  private record Caches(BlockCache blocks, Watches watches) implements FrontEnd {
    @Override
    public void changed(VolumeChange change) {
      change.getInodesList().forEach(blocks::invalidate);
      watches.applied(change);
    }

    /** The changes of an inode that another mount owns are not reported. */
    @Override
    public boolean isInUse(long inode) {
      return watches.covers(inode);
    }
  }

  private final VolumeSession session;
  private final VolumeFiles files;
  private final Watches watches;
  private final Object identity;
  private final PeriodicWriteBack writeBack;

  private MountedSession(
      VolumeSession session, VolumeFiles files, Watches watches, Object identity) {
    this.session = session;
    this.files = files;
    this.watches = watches;
    this.identity = identity;
    this.writeBack =
        new PeriodicWriteBack(() -> {
          if (!session.isOver()) {
            files.writeBackOld();
          }
        });
  }

  /** Retries a transient failure for as long as the caller wants. */
  static VolumeSession attach(
      TrivetClient client, String volume, String holder, Predicate<TrivetException> wantsRetry) {
    return VolumeSession.open(
        client.channel(),
        VolumeSession.request(volume, holder, VolumeSession.TIME_TO_LIVE).setCanShare(true),
        wantsRetry,
        new LeaseClock(System::nanoTime, System::currentTimeMillis));
  }

  /** Closes the session if it fails. */
  static MountedSession start(VolumeSession session, BlockCache blocks, Watches watches) {
    try {
      Object identity = identify(session);
      VolumeFiles files =
          VolumeFiles.open(
              session, MountState.Settings.of(WRITE_MEMORY), new Caches(blocks, watches));
      MountedSession core = new MountedSession(session, files, watches, identity);
      core.writeBack.start();
      session.flushOnRequest(files::syncAll);
      if (session.isShared()) {
        Threads.start("volume-watches", core::recallWatchedFiles);
      }
      return core;
    } catch (RuntimeException e) {
      session.close();
      throw e;
    }
  }

  private static Object identify(VolumeSession session) {
    if (!session.isShared()) {
      return new Object();
    }
    GetVolumeRequest volume = GetVolumeRequest.newBuilder().setName(session.volume()).build();
    return new SharedVolume(
        session
            .calls()
            .call(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance())
            .getHeader()
            .getClusterId(),
        session.calls().call(VolumesGrpc.getGetVolumeMethod(), volume).getVolume().getId());
  }

  /** A mount may own a file that it has created, and write it unseen until another one reads it. */
  private void recallWatchedFiles() {
    try {
      while (!session.isOver()) {
        for (long inode : watches.awaitCreated()) {
          try {
            Attributes file = files.attributes(inode);
            if (Modes.isRegular(file) && file.getSizeBytes() > 0) {
              watches.modified(inode);
            }
          } catch (TrivetException | ErrnoException e) {
            LOG.debug("failed to read inode {}", inode, e);
          }
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  ClientSession session() {
    return session;
  }

  Object identity() {
    return identity;
  }

  /** The same thread must then call {@link #leave}. */
  FileSystem enter() {
    return files.enter();
  }

  void leave() {
    files.leave();
  }

  /** Null unless the name exists and is cached. Does not block. */
  @Nullable Attributes lookUpCached(long parent, ByteString name) {
    return files.lookUpCached(parent, name);
  }

  /** Only after the session has ended, and before {@link #close}. */
  SessionOutcome outcome() {
    return files.outcome();
  }

  /** Does not block. */
  void closeFile(long inode) {
    files.close(inode);
  }

  void forget(long inode) {
    files.forget(inode);
  }

  /** An exclusive volume has no other mount whose locks could conflict. */
  boolean lock(long inode, long handle, LockRange range, Duration wait)
      throws InterruptedException {
    if (!session.isShared()) {
      return true;
    }
    ProcessLock wanted = new ProcessLock(handle, handle, 0, range);
    long end = System.nanoTime() + wait.toNanos();
    return wait.isZero()
        ? files.locks().tryLock(inode, wanted)
        : files.locks().lock(inode, wanted, () -> System.nanoTime() - end >= 0);
  }

  void unlock(long inode, long handle, LockRange range) {
    if (session.isShared()) {
      files.locks().unlock(inode, handle, range);
    }
  }

  void unlockAll(long inode, long handle) {
    if (session.isShared()) {
      files.locks().released(inode, handle);
    }
  }

  void commitAll() {
    if (!session.isReadOnly()) {
      files.syncAll();
    }
  }

  /** As {@link #commitAll}, but also fails if earlier writes were lost. */
  boolean syncAll() {
    commitAll();
    if (!files.lostWrites().isEmpty()) {
      throw new ErrnoException(Errno.EIO);
    }
    return true;
  }

  /** Releases the volume, and discards what is not committed. */
  void close() {
    writeBack.cancel();
    session.close();
    files.close();
  }
}

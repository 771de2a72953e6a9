package dev.trivet.mount;

import dev.trivet.client.internal.session.SessionCalls;
import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.mount.shared.ExclusiveFileSystem;
import dev.trivet.mount.shared.Handover;
import dev.trivet.mount.shared.SharedMount;
import dev.trivet.mount.shared.SharedSession;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Operation;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;

/** A session and the mount's settings, as a {@link SharedMount} needs them. */
final class SharingSession implements SharedSession {
  private final VolumeSession session;
  private final MountState.Settings settings;
  private final SessionCalls calls;
  private final StoredFiles store;

  private SharingSession(VolumeSession session, MountState.Settings settings) {
    this.session = session;
    this.settings = settings;
    this.calls = session.calls();
    this.store = new StoredFiles(session, _ -> {});
  }

  /** Joins the other mounts of a shared volume. Blocks. */
  static SharedMount join(VolumeSession session, MountState.Settings settings) {
    return SharedMount.open(new SharingSession(session, settings), sharedSettings(settings));
  }

  /** As {@link SharedMount#resume}. */
  static SharedMount resume(
      VolumeSession session, MountState.Settings settings, SharedMount.Resumption previous) {
    return SharedMount.resume(
        new SharingSession(session, settings), sharedSettings(settings), previous);
  }

  private static SharedMount.Settings sharedSettings(MountState.Settings settings) {
    // A mount that is alone and has died holds up the next one until its session has expired.
    Duration joinLimit = SessionRetries.PATIENCE;
    return new SharedMount.Settings(settings.cacheBytes(), joinLimit, settings.clock());
  }

  @Override
  public long id() {
    return calls.sessionId();
  }

  @Override
  public boolean isReadOnly() {
    return session.isReadOnly();
  }

  @Override
  public int featureLevel() {
    return session.featureLevel();
  }

  @Override
  public boolean isOver() {
    return session.isOver() || session.hasGivenUp();
  }

  @Override
  public void fence(RuntimeException cause) {
    store.fence(cause);
  }

  @Override
  public <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
    return calls.call(method, request);
  }

  @Override
  public MutateResponse mutate(List<Operation> operations, long uploadBeganMillis) {
    return store.mutate(operations, uploadBeganMillis);
  }

  @Override
  public WriteExtentResponse upload(List<ByteBuffer> content) {
    return store.upload(content);
  }

  @Override
  public int read(long inode, long offset, ByteBuffer target) {
    return store.read(inode, offset, target);
  }

  @Override
  public long seek(long inode, long offset, boolean wantsHole) {
    return store.seek(inode, offset, wantsHole);
  }

  @Override
  public void changed(List<Long> inodes, long logIndex) {
    session.changed(inodes, logIndex);
  }

  @Override
  public VolumeResponse volume() {
    return calls.call(
        VolumesGrpc.getGetVolumeMethod(),
        GetVolumeRequest.newBuilder().setName(session.volume()).build());
  }

  @Override
  public void addBufferedBytes(long bytes) {
    settings.budget().add(bytes);
  }

  @Override
  public boolean hasBufferRoom() {
    return settings.budget().hasRoom();
  }

  @Override
  public ExclusiveFileSystem openExclusive(Handover handover) {
    MountState state = MountState.open(session, settings);
    try {
      state.files().takeOver(handover);
    } catch (RuntimeException e) {
      state.close();
      throw e;
    }
    return new ExclusiveFiles(state, false);
  }
}

package dev.trivet.mount.shared;

import dev.trivet.files.internal.session.Cluster;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.WriteExtentResponse;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.util.List;

/** The cluster behind a session that the caller of {@link SharedMount} implements. */
record SuppliedSession(SharedSession session, String volumeName) implements Cluster {
  @Override
  public long sessionId() {
    return session.id();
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
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public boolean isOver() {
    return session.isOver();
  }

  @Override
  public void fence(RuntimeException cause) {
    session.fence(cause);
  }

  @Override
  public <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
    return session.call(method, request);
  }

  @Override
  public MutateResponse mutate(MutateRequest.Builder request) {
    return session.mutate(request.getOperationsList(), request.getUploadBeganMillis());
  }

  @Override
  public WriteExtentResponse upload(List<ByteBuffer> content) {
    return session.upload(content);
  }

  @Override
  public int read(long inode, long offset, ByteBuffer target) {
    return session.read(inode, offset, target);
  }

  @Override
  public long seek(long inode, long offset, boolean wantsHole) {
    return session.seek(inode, offset, wantsHole);
  }

  @Override
  public void changed(List<Long> inodes, long logIndex) {
    session.changed(inodes, logIndex);
  }

  @Override
  public VolumeResponse volume(boolean waits) {
    return session.volume();
  }
}

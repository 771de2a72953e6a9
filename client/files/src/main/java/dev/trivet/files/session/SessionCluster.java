package dev.trivet.files.session;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.session.RenewalAcknowledgements;
import dev.trivet.client.internal.session.SessionCalls;
import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.cache.MetadataSource;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Xattr;
import dev.trivet.xattr.Xattrs;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The cluster behind a session. It is the source of metadata only if the volume is not shared. */
public record SessionCluster(VolumeSession session) implements Cluster, MetadataSource {
  private static final Logger LOG = LoggerFactory.getLogger(SessionCluster.class);

  @Override
  public long sessionId() {
    return session.calls().sessionId();
  }

  @Override
  public String volumeName() {
    return session.volume();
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
    return session.nanoTime();
  }

  @Override
  public boolean isOver() {
    return session.isOver() || session.hasGivenUp();
  }

  @Override
  public void fence(RuntimeException cause) {
    if (!session.isOver()) {
      LOG.error(
          "failed to commit accepted changes of volume {}: the mount is fenced",
          session.volume(),
          cause);
      session.fence();
    }
  }

  @Override
  public <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
    return session.calls().call(method, request);
  }

  @Override
  public MutateResponse mutate(MutateRequest.Builder request) {
    return decided(() -> session.calls().mutate(request));
  }

  @Override
  public boolean canBeginMutation() {
    return session.calls().canBeginMutation();
  }

  @Override
  public Supplier<MutateResponse> beginMutation(MutateRequest.Builder request, boolean follows) {
    Supplier<MutateResponse> begun = session.calls().beginMutation(request, follows);
    return () -> decided(begun);
  }

  private static MutateResponse decided(Supplier<MutateResponse> mutation) {
    try {
      return mutation.get();
    } catch (TrivetException e) {
      throw SessionRetries.isUndecided(e.code())
          ? ErrorCode.SESSION_EXPIRED.exception("the outcome of a change is unknown", e)
          : e;
    }
  }

  @Override
  public void acknowledgeWithRenewals(RenewalAcknowledgements source) {
    session.acknowledgeWithRenewals(source);
  }

  @Override
  public void cacheContent(long inode, long logIndex, ByteString content) {
    session.cacheContent(inode, logIndex, content);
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
    return session.calls().seek(inode, offset, wantsHole);
  }

  @Override
  public void changed(List<Long> inodes, long logIndex) {
    session.changed(inodes, logIndex);
  }

  @Override
  public VolumeResponse volume(boolean waits) {
    GetVolumeRequest request =
        GetVolumeRequest.newBuilder().setName(volumeName()).setSessionId(sessionId()).build();
    return waits
        ? call(VolumesGrpc.getGetVolumeMethod(), request)
        : session.calls().callOnce(VolumesGrpc.getGetVolumeMethod(), request);
  }

  @Override
  public @Nullable Attributes attributes(long inode) {
    return SessionCalls.ifPresent(() -> session.calls().attributes(inode));
  }

  @Override
  public @Nullable Attributes lookup(long directory, ByteString name) {
    return session.calls().lookup(directory, name);
  }

  @Override
  public ReadDirectoryResponse list(long directory, ByteString after, int limit) {
    ReadDirectoryResponse page =
        SessionCalls.ifPresent(() -> session.calls().list(directory, after, limit));
    return page == null ? ReadDirectoryResponse.getDefaultInstance() : page;
  }

  @Override
  public Xattrs xattrs(long inode) {
    List<Xattr> list = SessionCalls.ifPresent(() -> session.calls().xattrs(inode));
    return list == null ? Xattrs.NONE : Xattrs.of(list);
  }
}

package dev.trivet.files.changes;

import dev.trivet.client.internal.session.SessionCalls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.feed.ChangeFollower;
import dev.trivet.files.queue.CheckpointTarget;
import dev.trivet.files.session.Cluster;
import dev.trivet.files.space.ReportedSpace;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.journal.JournalCheckpoint;
import dev.trivet.proto.sharing.OwnChange;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Commits the queue's commands. On a shared volume, the feed is applied up to a command before its
 * entries learn their results.
 */
public final class StoredFiles implements CheckpointTarget {

  private final Cluster cluster;
  private final ChangeFollower follower;
  private final Ownership ownership;
  private final ReportedSpace reported = new ReportedSpace();

  /** Of the last command. Confined to the queue's thread. */
  private OwnChange lastChange = OwnChange.getDefaultInstance();

  private volatile long lastPosition;

  /** Starts with all inodes on an exclusive volume, and with none on a shared one. */
  public StoredFiles(Cluster cluster, boolean isShared) {
    this.cluster = cluster;
    this.follower = new ChangeFollower(cluster);
    this.ownership = new Ownership(!isShared);
  }

  public Cluster cluster() {
    return cluster;
  }

  public ChangeFollower follower() {
    return follower;
  }

  Ownership ownership() {
    return ownership;
  }

  public ReportedSpace reported() {
    return reported;
  }

  OwnChange lastChange() {
    return lastChange;
  }

  /** The position of this mount's last change that the others must acknowledge. */
  public long lastPosition() {
    return lastPosition;
  }

  @Override
  public List<OperationResult> commit(List<Operation> operations, long uploadBeganMillis) {
    return mutate(request(operations, uploadBeganMillis)).getResultsList();
  }

  @Override
  public MutateResponse commit(
      List<Operation> operations, long uploadBeganMillis, JournalCheckpoint checkpoint) {
    return mutate(request(operations, uploadBeganMillis).setCheckpoint(checkpoint));
  }

  private static MutateRequest.Builder request(List<Operation> operations, long uploadBeganMillis) {
    return MutateRequest.newBuilder()
        .addAllOperations(operations)
        .setUploadBeganMillis(uploadBeganMillis);
  }

  @Override
  public boolean canBeginCommit() {
    return cluster.canBeginMutation();
  }

  @Override
  public Supplier<List<OperationResult>> beginCommit(List<Operation> operations, boolean follows) {
    Supplier<MutateResponse> begun = cluster.beginMutation(request(operations, 0), follows);
    return () -> adopt(begun.get()).getResultsList();
  }

  private MutateResponse mutate(MutateRequest.Builder request) {
    return adopt(cluster.mutate(request));
  }

  private MutateResponse adopt(MutateResponse response) {
    reported.update(response);
    lastChange = response.getOwnChange();
    if (response.hasOwnChange()) {
      try {
        follower.applyOwn(lastChange.getChange(), response.getLogIndex());
      } catch (TrivetException e) {
        // The queue must not take this for a rejection.
        cluster.fence(e);
        throw ErrorCode.SESSION_EXPIRED.exception("the mount is fenced", e);
      }
      if (!lastChange.getIsPrivate()) {
        lastPosition = lastChange.getChange().getPosition();
      }
    }
    return response;
  }

  @Override
  public boolean supportsJournals() {
    return ownership.ownsAll() || follower.status().getMayOwn();
  }

  @Override
  public @Nullable Attributes reload(long inode, long logIndex) {
    cluster.changed(List.of(inode), logIndex);
    GetAttributesRequest request =
        GetAttributesRequest.newBuilder().setSessionId(cluster.sessionId()).setInode(inode).build();
    return SessionCalls.ifPresent(
        () -> cluster.call(VolumesGrpc.getGetAttributesMethod(), request).getAttributes());
  }

  @Override
  public WriteExtentResponse upload(List<ByteBuffer> content) {
    return cluster.upload(content);
  }

  @Override
  public void fence(RuntimeException cause) {
    cluster.fence(cause);
  }
}

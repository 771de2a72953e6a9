package dev.trivet.mount;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.session.SessionCalls;
import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.cache.MetadataSource;
import dev.trivet.mount.journal.CheckpointTarget;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.Xattr;
import dev.trivet.proto.journal.JournalCheckpoint;
import dev.trivet.xattr.Xattrs;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The committed state of the volume: the RPCs behind the cache, the journal and file reads. */
final class StoredFiles implements MetadataSource, CheckpointTarget {
  private static final Logger LOG = LoggerFactory.getLogger(StoredFiles.class);

  private static final int REPLICATED_JOURNAL_LEVEL = 4;

  private final VolumeSession session;
  private final SessionCalls calls;
  private final Consumer<MutateResponse> onResponse;

  /**
   * @param onResponse gets the response to each command; must not block
   */
  StoredFiles(VolumeSession session, Consumer<MutateResponse> onResponse) {
    this.session = session;
    this.calls = session.calls();
    this.onResponse = onResponse;
  }

  /** As {@link VolumeSession#read}. */
  int read(long inode, long offset, ByteBuffer target) {
    return session.read(inode, offset, target);
  }

  @Override
  public @Nullable Attributes attributes(long inode) {
    return SessionCalls.ifPresent(() -> calls.attributes(inode));
  }

  @Override
  public @Nullable Attributes lookup(long directory, ByteString name) {
    return calls.lookup(directory, name);
  }

  @Override
  public ReadDirectoryResponse list(long directory, ByteString after, int limit) {
    ReadDirectoryResponse page = SessionCalls.ifPresent(() -> calls.list(directory, after, limit));
    return page == null ? ReadDirectoryResponse.getDefaultInstance() : page;
  }

  @Override
  public Xattrs xattrs(long inode) {
    List<Xattr> list = SessionCalls.ifPresent(() -> calls.xattrs(inode));
    return list == null ? Xattrs.NONE : Xattrs.of(list);
  }

  /** As {@link SessionCalls#seek}. */
  long seek(long inode, long offset, boolean wantsHole) {
    return calls.seek(inode, offset, wantsHole);
  }

  @Override
  public List<OperationResult> commit(List<Operation> operations, long uploadBeganMillis) {
    MutateResponse response = mutate(operations, uploadBeganMillis);
    onResponse.accept(response);
    return response.getResultsList();
  }

  @Override
  public MutateResponse commit(
      List<Operation> operations, long uploadBeganMillis, JournalCheckpoint checkpoint) {
    MutateResponse response =
        mutate(
            MutateRequest.newBuilder()
                .addAllOperations(operations)
                .setUploadBeganMillis(uploadBeganMillis)
                .setCheckpoint(checkpoint));
    onResponse.accept(response);
    return response;
  }

  @Override
  public boolean supportsJournals() {
    return session.featureLevel() >= REPLICATED_JOURNAL_LEVEL;
  }

  @Override
  public @Nullable Attributes reload(long inode, long logIndex) {
    session.changed(List.of(inode), logIndex);
    return attributes(inode);
  }

  /** As {@link #commit}, with the whole response. */
  MutateResponse mutate(List<Operation> operations, long uploadBeganMillis) {
    return mutate(
        MutateRequest.newBuilder()
            .addAllOperations(operations)
            .setUploadBeganMillis(uploadBeganMillis));
  }

  /** The journal must not take an unknown outcome for a rejection. */
  private MutateResponse mutate(MutateRequest.Builder request) {
    try {
      return calls.mutate(request);
    } catch (TrivetException e) {
      throw SessionRetries.isUndecided(e.code())
          ? ErrorCode.SESSION_EXPIRED.exception("the outcome of a change is unknown", e)
          : e;
    }
  }

  @Override
  public WriteExtentResponse upload(List<ByteBuffer> content) {
    return session.upload(content);
  }

  @Override
  public void fence(RuntimeException cause) {
    if (!session.isOver()) {
      LOG.error(
          getMarker("StoredFiles.journal-failed"),
          "failed to commit accepted changes of volume {}: the mount is fenced",
          session.volume(),
          cause);
      session.fence();
    }
  }

  @Override
  public boolean isClosing() {
    return session.isClosing();
  }
}

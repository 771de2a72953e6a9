package dev.trivet.client.internal.session;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.LookupRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.api.SeekRequest;
import dev.trivet.proto.api.SeekResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Xattr;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one session. The cluster checks the session on each. All are idempotent:
 * mutations are numbered, and an extent that nothing refers to is deleted. Methods block, retry as
 * {@link SessionRetries} does, and throw {@link TrivetException}. Thread-safe.
 */
public final class SessionCalls {
  private final long sessionId;
  private final boolean isReadOnly;
  private final SessionTransport transport;
  private final SessionRetries retries;
  private final AtomicLong mutations = new AtomicLong();

  public SessionCalls(long sessionId, SessionTransport transport, SessionRetries retries) {
    this(sessionId, false, transport, retries);
  }

  SessionCalls(
      long sessionId, boolean isReadOnly, SessionTransport transport, SessionRetries retries) {
    this.sessionId = sessionId;
    this.isReadOnly = isReadOnly;
    this.transport = transport;
    this.retries = retries;
  }

  public long sessionId() {
    return sessionId;
  }

  /** Numbers all later mutations above those of the process that had the session before. */
  public void continueAfter(long lastMutation) {
    mutations.set(lastMutation);
  }

  /** Fails a mount's write at once if no change of permissions could ever admit it. */
  public void requireWritable() {
    if (isReadOnly && retries.mode == SessionRetries.Mode.WAIT) {
      throw ErrorCode.PERMISSION_DENIED.exception("permission denied: the session is read-only");
    }
  }

  /** Makes any unary call but a mutation. */
  public <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
    return retry(method.getFullMethodName(), options -> transport.call(method, request, options));
  }

  /** Makes a call whose attempts the caller implements, such as a streaming one. */
  public <A> A retry(String method, SessionRetries.Attempt<A> attempt) {
    return retries.run(method, false, attempt);
  }

  /** A single attempt of a call that changes nothing. */
  public <Q, A> A callOnce(MethodDescriptor<Q, A> method, Q request) {
    return once(method, request, CallOptions.DEFAULT.withDeadlineAfter(SessionRetries.ATTEMPT));
  }

  private <Q, A> A once(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
    try {
      return transport.call(method, request, options);
    } catch (StatusRuntimeException e) {
      throw StatusMapper.of(e, false);
    }
  }

  /**
   * Adds the session and the next number to a mutation, and applies it exactly once. Called by one
   * thread at a time.
   *
   * @throws TrivetException a rejection, unless {@link SessionRetries#isUndecided} or
   *     SESSION_EXPIRED
   */
  public MutateResponse mutate(MutateRequest.Builder mutation) {
    requireWritable();
    return finish(numbered(mutation), null);
  }

  /** Whether {@link #beginMutation} may be called. Does not block. */
  public boolean canBeginMutation() {
    return !isReadOnly && transport.canBegin();
  }

  /**
   * Sends a mutation without blocking. The result completes it as {@link #mutate} does. Mutations
   * are completed in order; after a rejection, those that follow it are never applied.
   *
   * @param follows whether the previous mutation is not completed yet
   */
  public Supplier<MutateResponse> beginMutation(MutateRequest.Builder mutation, boolean follows) {
    MutateRequest request = numbered(mutation.setFollows(follows ? mutations.get() : 0));
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(SessionRetries.ATTEMPT);
    Supplier<MutateResponse> first =
        transport.begin(VolumesGrpc.getMutateMethod(), request, options);
    return () -> finish(request, first);
  }

  private MutateRequest numbered(MutateRequest.Builder mutation) {
    return mutation.setSessionId(sessionId).setSequence(mutations.incrementAndGet()).build();
  }

  /**
   * @param first the attempt that has begun, if any
   */
  private MutateResponse finish(MutateRequest request, @Nullable Supplier<MutateResponse> first) {
    var method = VolumesGrpc.getMutateMethod();
    AtomicReference<@Nullable Supplier<MutateResponse>> begun = new AtomicReference<>(first);
    return retries.run(
        method.getFullMethodName(),
        true,
        options ->
            attempt(
                request,
                Objects.requireNonNullElse(
                    begun.getAndSet(null), () -> transport.call(method, request, options))));
  }

  private MutateResponse attempt(MutateRequest request, Supplier<MutateResponse> call) {
    try {
      MutateResponse response = call.get();
      retries.listener.mutated(request, response.getLogIndex());
      return response;
    } catch (StatusRuntimeException e) {
      if (SessionRetries.isUndecided(StatusMapper.of(e, true).code())) {
        retries.listener.mutated(request, 0);
      }
      throw e;
    }
  }

  public Attributes attributes(long inode) {
    return call(VolumesGrpc.getGetAttributesMethod(), about(inode)).getAttributes();
  }

  public List<Xattr> xattrs(long inode) {
    return call(VolumesGrpc.getGetXattrsMethod(), about(inode)).getXattrsList();
  }

  private GetAttributesRequest about(long inode) {
    return GetAttributesRequest.newBuilder().setSessionId(sessionId).setInode(inode).build();
  }

  /** Null if there is no such name. */
  public @Nullable Attributes lookup(long directory, ByteString name) {
    LookupRequest request =
        LookupRequest.newBuilder()
            .setSessionId(sessionId)
            .setParent(directory)
            .setName(name)
            .build();
    return ifPresent(() -> call(VolumesGrpc.getLookupMethod(), request).getAttributes());
  }

  /** The entries that follow a name, in order. */
  public ReadDirectoryResponse list(long directory, ByteString after, int limit) {
    ReadDirectoryRequest.Builder request =
        ReadDirectoryRequest.newBuilder().setSessionId(sessionId);
    request.setInode(directory).setAfterName(after).setLimit(limit);
    return call(VolumesGrpc.getReadDirectoryMethod(), request.build());
  }

  /** The next hole or data at or after an offset; the file's size if there is none. */
  public long seek(long inode, long offset, boolean wantsHole) {
    SeekRequest.Builder request =
        SeekRequest.newBuilder().setSessionId(sessionId).setInode(inode).setHole(wantsHole);
    SeekResponse response = SeekResponse.newBuilder().setOffset(offset).setMore(true).build();
    while (response.getMore()) {
      response = call(VolumesGrpc.getSeekMethod(), request.setOffset(response.getOffset()).build());
    }
    return response.getOffset();
  }

  /** The result of a read; null if it fails with NO_ENTRY. */
  public static <T> @Nullable T ifPresent(Supplier<T> read) {
    try {
      return read.get();
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.NO_ENTRY) {
        return null;
      }
      throw e;
    }
  }

  /** A command makes one attempt: it has nothing left to commit, and the session expires anyway. */
  void closeSession() {
    var method = VolumesGrpc.getCloseSessionMethod();
    CloseSessionRequest request = CloseSessionRequest.newBuilder().setSessionId(sessionId).build();
    var _ =
        retries.mode == SessionRetries.Mode.WAIT
            ? call(method, request)
            : once(method, request, CallOptions.DEFAULT);
  }
}

package dev.trivet.api.etcd;

import com.google.protobuf.MessageLite;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.ReplyStream;
import dev.trivet.api.edge.RequestIds;
import dev.trivet.api.edge.RequestLimits;
import dev.trivet.api.edge.Statuses;
import dev.trivet.api.port.NonBlockingService;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.CompactionRequest;
import dev.trivet.proto.etcd.CompactionResponse;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.DeleteRangeResponse;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.PutResponse;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;
import dev.trivet.proto.etcd.RangeStreamResponse;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.etcd.TxnResponse;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.keys.KeyQueries;
import dev.trivet.state.keys.KeyRequests;
import dev.trivet.state.keys.ReadTransaction;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * etcd's KV service.
 *
 * <p>No thread blocks while a write or a read waits for the log. A write's response is sent by the
 * thread that completes its future. A read runs on its own virtual thread after its barrier, so
 * that neither the apply thread nor an event loop reads the store.
 *
 * <p>Source: etcd API reference, service KV.
 */
public final class KeyService extends KVGrpc.KVImplBase implements NonBlockingService {
  private static final int CHUNK_BYTES = 1 << 20;
  private static final long COMPACTION_LOOK_MILLIS = 50;

  /** Bounded by the calls that a connection may have open. */
  private static final Executor READS = read -> Thread.ofVirtual().name("key-read").start(read);

  private final CommandLog log;
  private final Store store;
  private final Headers headers;
  private final RequestLimits limits;
  private final AuthInterceptor authInterceptor;
  private final ResponseMemoryBudget responseMemoryBudget = ResponseMemoryBudget.ofHeap();

  /**
   * @param log adds the caller's name to each proposal
   */
  public KeyService(
      CommandLog log,
      Store store,
      Headers headers,
      RequestLimits limits,
      AuthInterceptor authInterceptor) {
    this.authInterceptor = authInterceptor;
    this.log = log;
    this.store = store;
    this.headers = headers;
    this.limits = limits;
  }

  @Override
  public Set<MethodDescriptor<?, ?>> promptCalls() {
    return Set.of(
        KVGrpc.getRangeMethod(),
        KVGrpc.getPutMethod(),
        KVGrpc.getDeleteRangeMethod(),
        KVGrpc.getTxnMethod());
  }

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
    if (!isRejected(request, KeyRequests::check, observer)) {
      Caller caller = authInterceptor.caller();
      Context call = Context.current();
      read(
          request.getSerializable(),
          caller,
          observer,
          maxBytes -> range(request, caller, call, maxBytes));
    }
  }

  private RangeResponse range(RangeRequest request, Caller caller, Context call, long maxBytes) {
    try (ReadView view = store.view()) {
      caller.requireRead(view, request.getKey(), request.getRangeEnd());
      RangeResponse found = KeyQueries.range(new AwaitedRows(view, call), request, maxBytes);
      return found.toBuilder().setHeader(headers.complete(found.getHeader())).build();
    }
  }

  /**
   * Streams one view in key order, in parts of about 1 MiB. Only one part is in memory at a time.
   */
  @Override
  public void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> observer) {
    if (isRejected(request, KeyRequests::check, observer)) {
      return;
    }
    Caller caller = authInterceptor.caller();
    ReplyStream.begin(
        observer,
        replies -> {
          var _ = Calls.await(request.getSerializable() ? caller.settled() : log.readBarrier());
          try (ReadView view = store.view()) {
            caller.requireRead(view, request.getKey(), request.getRangeEnd());
            KeyQueries.stream(
                new AwaitedRows(view, Context.current()),
                request,
                CHUNK_BYTES,
                part -> replies.send(inStream(part)));
          }
        });
  }

  private RangeStreamResponse inStream(RangeResponse part) {
    RangeResponse.Builder response = part.toBuilder();
    if (part.hasHeader()) {
      response.setHeader(headers.complete(part.getHeader()));
    }
    return RangeStreamResponse.newBuilder().setRangeResponse(response).build();
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> observer) {
    Calls.answer(
        observer,
        propose(request, this::checkPut, Command.newBuilder().setPut(request)),
        committed -> {
          PutResponse done = Calls.accepted(committed).getPut();
          return done.toBuilder().setHeader(headers.complete(done.getHeader())).build();
        });
  }

  @Override
  public void deleteRange(
      DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> observer) {
    Calls.answer(
        observer,
        propose(request, KeyRequests::check, Command.newBuilder().setDeleteRange(request)),
        committed -> {
          DeleteRangeResponse done = Calls.accepted(committed).getDeleteRange();
          return done.toBuilder().setHeader(headers.complete(done.getHeader())).build();
        });
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
    if (isRejected(request, this::checkTxn, observer)) {
      return;
    }
    if (ReadTransaction.isReadOnly(request)) {
      Caller caller = authInterceptor.caller();
      Context call = Context.current();
      read(
          ReadTransaction.isSerializable(request),
          caller,
          observer,
          maxBytes -> txn(request, caller, call, maxBytes));
      return;
    }
    Calls.answer(
        observer,
        log.propose(RequestIds.numbered(Command.newBuilder().setTxn(request)).build()),
        committed -> {
          TxnResponse done = Calls.accepted(committed).getTxn();
          return done.toBuilder().setHeader(headers.complete(done.getHeader())).build();
        });
  }

  private TxnResponse txn(TxnRequest request, Caller caller, Context call, long maxBytes) {
    try (ReadView view = store.view()) {
      caller.requireReads(view, request);
      AwaitedRows rows = new AwaitedRows(view, call);
      TxnResponse found = ReadTransaction.evaluate(rows, request, maxBytes);
      return found.toBuilder().setHeader(headers.complete(found.getHeader())).build();
    }
  }

  @Override
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> observer) {
    Calls.answer(observer, () -> compact(request));
  }

  private CompactionResponse compact(CompactionRequest request) {
    Command command = RequestIds.numbered(Command.newBuilder().setCompact(request)).build();
    Committed committed = Calls.await(log.propose(command));
    CompactionResponse done = Calls.accepted(committed).getCompact();
    if (request.getPhysical()) {
      awaitRemoval(request.getRevision());
    }
    return done.toBuilder().setHeader(headers.complete(done.getHeader())).build();
  }

  /**
   * Waits until the compacted history is removed, in steps that the leader proposes. A node that
   * forwarded the compaction may not have applied it yet. As in etcd, only the caller's deadline
   * limits the wait.
   */
  private void awaitRemoval(long revision) {
    while (!isRemoved(revision)) {
      if (Context.current().isCancelled()) {
        throw ErrorCode.OUTCOME_UNKNOWN.exception();
      }
      try {
        Thread.sleep(COMPACTION_LOOK_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
      }
    }
  }

  private boolean isRemoved(long revision) {
    try (ReadView view = store.view()) {
      return Counter.COMPACTED_REVISION.in(view) >= revision
          && !KeyQueries.hasCompactionBacklog(view);
    }
  }

  private void checkPut(PutRequest request) {
    KeyRequests.check(request);
    KeyRequests.checkKeys(request, limits.keyBytes());
  }

  private void checkTxn(TxnRequest request) {
    KeyRequests.checkOperations(request, limits.operations());
    KeyRequests.check(request);
    KeyRequests.checkKeys(request, limits.keyBytes());
  }

  /**
   * Reads after the barrier, unless the caller cancels.
   *
   * @param work builds a response of at most the given number of bytes
   */
  private <A> void read(
      boolean isSerializable, Caller caller, StreamObserver<A> observer, LongFunction<A> work) {
    CompletableFuture<Long> barrier = isSerializable ? caller.settled() : log.readBarrier();
    Context call = Context.current();
    var _ =
        Calls.limited(barrier.copy())
            .thenAcceptAsync(_ -> responseMemoryBudget.respond(observer, call, work), READS)
            .whenComplete((_, failure) -> {
              if (failure != null) {
                observer.onError(Statuses.of(Statuses.classify(failure)));
              }
            });
  }

  private <Q extends MessageLite, A> boolean isRejected(
      Q request, Consumer<Q> form, StreamObserver<A> observer) {
    try {
      check(request, form);
      return false;
    } catch (TrivetException rejection) {
      observer.onError(Statuses.of(rejection));
      return true;
    }
  }

  private <Q extends MessageLite> CompletableFuture<Committed> propose(
      Q request, Consumer<Q> form, Command.Builder command) {
    try {
      check(request, form);
    } catch (TrivetException rejection) {
      return CompletableFuture.failedFuture(rejection);
    }
    return log.propose(RequestIds.numbered(command).build());
  }

  /** Checks the size first, because it bounds the cost of the other checks. */
  private <Q extends MessageLite> void check(Q request, Consumer<Q> form) {
    if (request.getSerializedSize() > limits.requestBytes()) {
      throw ErrorCode.REQUEST_TOO_LARGE.exception();
    }
    form.accept(request);
  }
}

package dev.trivet.state.keys;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.CompactionRequest;
import dev.trivet.proto.etcd.CompactionResponse;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.DeleteRangeResponse;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.PutResponse;
import dev.trivet.proto.etcd.ResponseHeader;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.etcd.TxnResponse;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import org.jspecify.annotations.Nullable;

/**
 * Writes to the key space. Responses carry the revision in their header; the node that responds to
 * the client fills in the rest.
 *
 * <p>Source: etcd API reference, services KV and Compact.
 */
public final class KeyCommands {
  /**
   * The maximum size of a response. Every node must reject the same requests, so this is part of
   * the log format. It is below the message size limit between nodes.
   */
  static final int MAX_RESPONSE_BYTES = 12 << 20;

  private KeyCommands() {}

  public static Outcome put(EntryContext context, PutRequest request) {
    try {
      KeyRequests.check(request);
      KeyWriter writer = new KeyWriter(context);
      PutResponse response = put(writer, request);
      writer.finish();
      return Outcome.newBuilder().setPut(response).build();
    } catch (TrivetException rejection) {
      return EntryContext.reject(rejection.code(), text(rejection));
    }
  }

  public static Outcome deleteRange(EntryContext context, DeleteRangeRequest request) {
    context.savepoint();
    try {
      KeyRequests.check(request);
      // The previous values must fit into a response, and their size is only known at the end.
      KeyWriter writer = request.getPrevKv() ? KeyWriter.undoable(context) : new KeyWriter(context);
      if (!request.getPrevKv()) {
        KeyLimits.requireDeletable(
            context.rows(), KeyRange.of(request.getKey(), request.getRangeEnd()));
        // Nothing can fail from here on, and an undo log would be as large as the range.
        context.rows().releaseSavepoint();
      }
      DeleteRangeResponse response = deleteRange(writer, request);
      if (response.getSerializedSize() > MAX_RESPONSE_BYTES) {
        throw KeyQueries.responseAbove(MAX_RESPONSE_BYTES);
      }
      writer.finish();
      return Outcome.newBuilder().setDeleteRange(response).build();
    } catch (TrivetException rejection) {
      context.rollback();
      return EntryContext.reject(rejection.code(), text(rejection));
    }
  }

  public static Outcome txn(EntryContext context, TxnRequest request) {
    context.savepoint();
    try {
      KeyRequests.check(request);
      return Outcome.newBuilder().setTxn(Transaction.apply(context, request)).build();
    } catch (TrivetException rejection) {
      context.rollback();
      return EntryContext.reject(rejection.code(), text(rejection));
    }
  }

  /**
   * A well-formed transaction as part of a larger command, which has set a savepoint.
   *
   * @throws TrivetException if it is rejected; the caller must roll back
   */
  public static TxnResponse txnOrThrow(EntryContext context, TxnRequest request) {
    return Transaction.apply(context, request);
  }

  /**
   * Compacts all revisions below the given one. Their rows are removed in steps: the first here,
   * the others by {@link Compaction}.
   */
  public static Outcome compact(EntryContext context, CompactionRequest request) {
    long revision = request.getRevision();
    if (revision <= context.get(Counter.COMPACTED_REVISION)) {
      return EntryContext.reject(ErrorCode.COMPACTED);
    }
    if (revision > context.get(Counter.REVISION)) {
      return EntryContext.reject(ErrorCode.FUTURE_REVISION);
    }
    context.set(Counter.COMPACTED_REVISION, revision);
    context.tell(new Change.Compacted(revision));
    Compaction.step(context);
    return Outcome.newBuilder()
        .setCompact(
            CompactionResponse.newBuilder().setHeader(header(context.get(Counter.REVISION))))
        .build();
  }

  static PutResponse put(KeyWriter writer, PutRequest request) {
    @Nullable KeyRow before = writer.put(request);
    PutResponse.Builder response = PutResponse.newBuilder().setHeader(header(writer.revision()));
    if (request.getPrevKv() && before != null) {
      response.setPrevKv(before.toKeyValue(request.getKey(), true));
    }
    return response.build();
  }

  static DeleteRangeResponse deleteRange(KeyWriter writer, DeleteRangeRequest request) {
    DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
    long count =
        writer.delete(
            KeyRange.of(request.getKey(), request.getRangeEnd()),
            request.getPrevKv()
                ? (key, row) -> response.addPrevKvs(row.toKeyValue(key, true))
                : (_, _) -> {});
    return response.setDeleted(count).setHeader(header(writer.revision())).build();
  }

  static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  private static String text(TrivetException rejection) {
    String message = rejection.getMessage();
    return message == null ? rejection.code().text() : message;
  }
}

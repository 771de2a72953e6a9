package dev.trivet.state.keys;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.ResponseHeader;
import dev.trivet.proto.etcd.ResponseOp;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.etcd.TxnResponse;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.List;

/**
 * Applies one transaction. All compares, including nested ones, are evaluated on the rows before
 * it. Then the operations of the chosen branches run in order, each seeing the writes of the
 * earlier ones.
 */
final class Transaction {
  /** As in etcd, a nested transaction's header is present but empty. */
  static final ResponseHeader NO_HEADER = ResponseHeader.getDefaultInstance();

  /** The branch that each transaction takes, in the order in which they are encountered. */
  private final List<Boolean> path = new ArrayList<>();

  /** The operations that will run, those of nested transactions too, in their order. */
  private final List<RequestOp> taken = new ArrayList<>();

  private final KeyWriter writer;
  private final Rows scanned;
  private int at;
  private long responseBytes;

  private Transaction(KeyWriter writer) {
    this.writer = writer;
    this.scanned = KeyLimits.forTransaction(writer.context().rows());
  }

  static TxnResponse apply(EntryContext context, TxnRequest request) {
    Transaction transaction = new Transaction(KeyWriter.undoable(context));
    transaction.judge(request);
    transaction.requireAllPossible();
    TxnResponse response = transaction.run(request);
    transaction.writer.finish();
    return response.toBuilder()
        .setHeader(KeyCommands.header(transaction.writer.revision()))
        .build();
  }

  private void judge(TxnRequest request) {
    boolean holds =
        Compares.hold(scanned, request.getCompareList(), version -> writer.countFound(version, 1));
    path.add(holds);
    for (RequestOp operation : holds ? request.getSuccessList() : request.getFailureList()) {
      if (operation.hasRequestTxn()) {
        judge(operation.getRequestTxn());
      } else {
        taken.add(operation);
      }
    }
  }

  /**
   * Checks puts before ranges, so that a request with two errors gets the same one as from etcd.
   */
  private void requireAllPossible() {
    for (RequestOp operation : taken) {
      if (operation.hasRequestPut()) {
        writer.requirePossible(operation.getRequestPut());
      }
    }
    for (RequestOp operation : taken) {
      if (operation.hasRequestRange()) {
        KeyQueries.requireReadable(
            writer.context().rows(), operation.getRequestRange(), writer.revisionBefore());
      }
    }
  }

  private TxnResponse run(TxnRequest request) {
    boolean isSuccess = path.get(at++);
    TxnResponse.Builder response =
        TxnResponse.newBuilder().setHeader(NO_HEADER).setSucceeded(isSuccess);
    for (RequestOp operation : isSuccess ? request.getSuccessList() : request.getFailureList()) {
      response.addResponses(run(operation));
    }
    return response.build();
  }

  private ResponseOp run(RequestOp operation) {
    ResponseOp.Builder response = ResponseOp.newBuilder();
    switch (operation.getRequestCase()) {
      case REQUEST_RANGE -> {
        RangeRequest range = operation.getRequestRange();
        if (range.getRangeEnd().isEmpty()) {
          writer.countFound(writer.current(range.getKey().toByteArray()), 1);
        }
        response.setResponseRange(
            KeyQueries.range(scanned, range, KeyCommands.MAX_RESPONSE_BYTES - responseBytes));
      }
      case REQUEST_PUT ->
          response.setResponsePut(KeyCommands.put(writer, operation.getRequestPut()));
      case REQUEST_DELETE_RANGE ->
          response.setResponseDeleteRange(
              KeyCommands.deleteRange(writer, operation.getRequestDeleteRange()));
      case REQUEST_TXN -> response.setResponseTxn(run(operation.getRequestTxn()));
      case REQUEST_NOT_SET -> throw ErrorCode.KEY_NOT_FOUND.exception();
    }
    ResponseOp result = response.build();
    if (!operation.hasRequestTxn()) {
      count(result);
    }
    return result;
  }

  private void count(ResponseOp result) {
    responseBytes += result.getSerializedSize();
    if (responseBytes > KeyCommands.MAX_RESPONSE_BYTES) {
      throw KeyQueries.responseAbove(KeyCommands.MAX_RESPONSE_BYTES);
    }
  }
}

package dev.trivet.client;

import com.google.protobuf.ByteString;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import java.util.List;

/** Creates the operations of a {@link Transaction}. Strings are encoded as UTF-8. */
public final class Operations {
  private Operations() {}

  public static RequestOp put(ByteString key, ByteString value) {
    return put(PutRequest.newBuilder().setKey(key).setValue(value).build());
  }

  /** Like {@link #put(ByteString, ByteString)}, for UTF-8 text. */
  public static RequestOp put(String key, String value) {
    return put(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value));
  }

  public static RequestOp put(PutRequest request) {
    return RequestOp.newBuilder().setRequestPut(request).build();
  }

  public static RequestOp delete(ByteString key) {
    return delete(DeleteRangeRequest.newBuilder().setKey(key).build());
  }

  /** Like {@link #delete(ByteString)}, for UTF-8 text. */
  public static RequestOp delete(String key) {
    return delete(ByteString.copyFromUtf8(key));
  }

  public static RequestOp delete(DeleteRangeRequest request) {
    return RequestOp.newBuilder().setRequestDeleteRange(request).build();
  }

  public static RequestOp get(Query query) {
    return RequestOp.newBuilder().setRequestRange(query.toRequest()).build();
  }

  /** Nests a transaction. Its comparisons are evaluated before the outer one writes anything. */
  public static RequestOp txn(TxnRequest request) {
    return RequestOp.newBuilder().setRequestTxn(request).build();
  }

  static boolean isReadOnly(TxnRequest request) {
    return isReadOnly(request.getSuccessList()) && isReadOnly(request.getFailureList());
  }

  private static boolean isReadOnly(List<RequestOp> operations) {
    return operations.stream()
        .allMatch(operation ->
            operation.hasRequestRange()
                || (operation.hasRequestTxn() && isReadOnly(operation.getRequestTxn())));
  }
}

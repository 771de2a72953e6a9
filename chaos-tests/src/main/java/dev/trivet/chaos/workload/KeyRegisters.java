package dev.trivet.chaos.workload;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.history.register.RegisterCall;
import dev.trivet.chaos.history.register.RegisterResponse;
import dev.trivet.client.Compares;
import dev.trivet.client.Operations;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.etcd.DeleteRangeResponse;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;
import dev.trivet.proto.etcd.TxnResponse;

/** Keys of the store, by etcd's API. */
final class KeyRegisters implements RegisterStore {
  private final Registers.Reads reads;

  KeyRegisters(Registers.Reads reads) {
    this.reads = reads;
  }

  @Override
  public RegisterResponse ask(WorkloadClients.Client caller, RegisterCall call) {
    TrivetClient client = caller.connection();
    ByteString key = ByteString.copyFromUtf8(call.key());
    return switch (call) {
      case RegisterCall.Get _ -> read(client, key);
      case RegisterCall.Put(_, String value) ->
          new RegisterResponse.Done(
              client.keys().put(key, ByteString.copyFromUtf8(value)).getHeader().getRevision());
      case RegisterCall.Create(_, String value) ->
          swapped(
              client
                  .keys()
                  .txn()
                  .when(Compares.absent(key))
                  .then(Operations.put(key, ByteString.copyFromUtf8(value)))
                  .commit());
      case RegisterCall.CompareAndSet(_, String expected, String value) ->
          swapped(
              client
                  .keys()
                  .txn()
                  .when(Compares.value(key).equalTo(ByteString.copyFromUtf8(expected)))
                  .then(Operations.put(key, ByteString.copyFromUtf8(value)))
                  .commit());
      case RegisterCall.Delete _ -> {
        DeleteRangeResponse deleted = client.keys().delete(key);
        yield new RegisterResponse.Deleted(
            deleted.getDeleted() > 0, deleted.getHeader().getRevision());
      }
    };
  }

  @Override
  public boolean tellsRevisions() {
    return true;
  }

  static RangeRequest question(ByteString key, Registers.Reads reads) {
    return RangeRequest.newBuilder()
        .setKey(key)
        .setSerializable(reads == Registers.Reads.SERIALIZABLE)
        .build();
  }

  private RegisterResponse read(TrivetClient client, ByteString key) {
    RangeResponse found = client.keys().range(question(key, reads));
    long revision = found.getHeader().getRevision();
    if (found.getKvsCount() == 0) {
      return new RegisterResponse.Absent(revision);
    }
    KeyValue pair = found.getKvs(0);
    return new RegisterResponse.Value(
        pair.getValue().toStringUtf8(), pair.getModRevision(), revision);
  }

  private static RegisterResponse swapped(TxnResponse done) {
    return new RegisterResponse.Swapped(done.getSucceeded(), done.getHeader().getRevision());
  }
}

package dev.trivet.state.keys;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.Compare;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A small request may name large values, and all nodes have them in memory while they apply it. */
@Tag("system")
final class LargeTransactionTest {
  private static final int KEYS = 70;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[1 << 20]);

  @TempDir private Path folder;
  private KeyNode node;

  @BeforeEach
  void load() {
    node = new KeyNode(folder);
    for (int i = 0; i < KEYS; i++) {
      PutRequest put = PutRequest.newBuilder().setKey(key(i)).setValue(VALUE).build();
      var _ = node.apply(List.of(Command.newBuilder().setPut(put).build()));
    }
  }

  @AfterEach
  void close() {
    node.close();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k" + number);
  }

  @Test
  void aTransactionIsRefusedThatWouldCopyMoreValuesThanANodeHasRoomFor() {
    TxnRequest.Builder copying = TxnRequest.newBuilder();
    for (int i = 0; i < KEYS / 2; i++) {
      copying.addSuccess(
          RequestOp.newBuilder()
              .setRequestPut(PutRequest.newBuilder().setKey(key(i)).setIgnoreValue(true)));
    }
    long before = node.revision();

    assertThat(apply(copying).getRefusal().getCode()).isEqualTo(ErrorCode.REQUEST_TOO_LARGE.name());
    assertThat(node.revision()).isEqualTo(before);
    assertThat(apply(TxnRequest.newBuilder().addSuccess(copying.getSuccess(0))).hasTxn()).isTrue();
  }

  @Test
  void aTransactionIsRefusedThatWouldLookAtMoreValuesThanANodeHasRoomFor() {
    TxnRequest.Builder comparing = TxnRequest.newBuilder();
    TxnRequest.Builder reading = TxnRequest.newBuilder().addSuccess(put());
    for (int i = 0; i < KEYS; i++) {
      comparing.addCompare(
          Compare.newBuilder()
              .setKey(key(i))
              .setTarget(Compare.CompareTarget.VERSION)
              .setVersion(1));
      reading.addSuccess(
          RequestOp.newBuilder()
              .setRequestRange(RangeRequest.newBuilder().setKey(key(i)).setKeysOnly(true)));
    }

    assertThat(apply(comparing.addSuccess(put())).getRefusal().getCode())
        .isEqualTo(ErrorCode.REQUEST_TOO_LARGE.name());
    assertThat(apply(reading).getRefusal().getCode()).isEqualTo(ErrorCode.REQUEST_TOO_LARGE.name());
  }

  private static RequestOp put() {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("other")))
        .build();
  }

  private Outcome apply(TxnRequest.Builder request) {
    return node.apply(List.of(Command.newBuilder().setTxn(request).build())).outcomes().getFirst();
  }
}

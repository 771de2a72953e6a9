package dev.trivet.state.keys;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.ExpireLeases;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.leases.LeaseQueries;
import dev.trivet.store.ReadView;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class KeyLimitsTest {
  private static final int MAX_KEYS = 100_000;
  private static final int BATCH = 1_000;

  private final KeyNode node;

  KeyLimitsTest(@TempDir Path directory) {
    node = new KeyNode(directory);
  }

  @AfterEach
  void close() {
    node.close();
  }

  @Test
  void neitherALeaseNorARangeDeleteNorAnExpiryExceedsTheLimit() {
    accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_8));
    accept(grant(1));
    accept(grant(2));
    fill(MAX_KEYS, 1);
    accept(put(MAX_KEYS, 2, 0));
    accept(put(MAX_KEYS + 1, 2, 0));
    long revision = node.revision();

    assertThat(rejection(put(MAX_KEYS, 1, 0))).contains("grant another lease");
    assertThat(rejection(put(0, 1, 4096))).contains("grant another lease");
    assertThat(rejection(delete(MAX_KEYS + 1))).contains("100000 keys", "--in-parts");
    assertThat(node.revision()).isEqualTo(revision);

    accept(put(0, 1, 100));
    accept(delete(1));
    accept(put(MAX_KEYS, 1, 0));
    ExpireLeases.Builder both = ExpireLeases.newBuilder().setTerm(1);
    both.addLeasesBuilder().setId(1).setGrant(1);
    both.addLeasesBuilder().setId(2).setGrant(2);
    accept(Command.newBuilder().setExpireLeases(both).build());
    try (ReadView view = node.view()) {
      assertThat(LeaseQueries.ids(view)).containsExactly(2L);
    }
  }

  @Test
  void aTransactionScansALimitedNumberOfKeysOnceTheLevelIsRaised() {
    fill(5 * BATCH, 0);
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addSuccessBuilder().getRequestPutBuilder().setKey(ByteString.copyFromUtf8("a"));
    for (int i = 0; i <= 100; i++) {
      txn.addSuccessBuilder()
          .getRequestRangeBuilder()
          .setKey(key(0))
          .setRangeEnd(key(MAX_KEYS))
          .setCountOnly(true);
    }
    Command counting = Command.newBuilder().setTxn(txn).build();

    accept(counting);
    accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_8));

    assertThat(rejection(counting)).contains("at most 500000 keys in ranges");
  }

  private void fill(int count, long lease) {
    for (int from = 0; from < count; from += BATCH) {
      List<Command> puts =
          IntStream.range(from, from + BATCH).mapToObj(i -> put(i, lease, 0)).toList();
      assertThat(node.apply(puts).outcomes()).allMatch(Outcome::hasPut);
    }
  }

  private void accept(Command command) {
    assertThat(rejection(command)).isEmpty();
  }

  private String rejection(Command command) {
    return node.apply(List.of(command)).outcomes().getFirst().getRefusal().getMessage();
  }

  private static Command grant(long id) {
    return Command.newBuilder()
        .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(60))
        .build();
  }

  private static Command put(int number, long lease, int bytes) {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(key(number)).setLease(lease);
    return Command.newBuilder().setPut(put.setValue(ByteString.copyFrom(new byte[bytes]))).build();
  }

  private static Command delete(int count) {
    return Command.newBuilder()
        .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(count)))
        .build();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k" + (1_000_000 + number));
  }
}

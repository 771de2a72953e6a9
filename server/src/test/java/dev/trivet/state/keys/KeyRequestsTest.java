package dev.trivet.state.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

final class KeyRequestsTest {
  /** Of few letters, so that keys and ranges meet often. */
  private static final List<String> KEYS = List.of("a", "a\0", "aa", "ab", "b", "ba", "c");

  @Test
  void aTransactionIsRefusedWhenAndOnlyWhenTwoOfItsOperationsMeet() {
    int refused = 0;
    int runs = 20_000;
    for (int seed = 0; seed < runs; seed++) {
      Random random = new Random(seed);
      TxnRequest request = transaction(random, 3);
      boolean isRefused = meetInOneBranch(request);

      assertThat(isRefused(request)).as("seed %d: %s", seed, request).isEqualTo(isRefused);
      refused += isRefused ? 1 : 0;
    }

    assertThat(refused).isBetween(runs / 10, runs - runs / 10);
  }

  /** Every node looks at them, on the thread that applies all entries. */
  @Test
  @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
  void asManyPutsAndDeletesAsARequestHasRoomForAreNotComparedEachWithEach() {
    TxnRequest.Builder puts = TxnRequest.newBuilder();
    TxnRequest.Builder deletes = TxnRequest.newBuilder();
    for (int i = 0; i < 200_000; i++) {
      puts.addSuccess(put("p" + i));
      deletes.addSuccess(delete("d" + i, ""));
    }
    TxnRequest request =
        TxnRequest.newBuilder().addSuccess(nested(puts)).addSuccess(nested(deletes)).build();

    assertThatNoException().isThrownBy(() -> KeyRequests.check(request));
  }

  private static TxnRequest transaction(Random random, int levels) {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    for (int i = random.nextInt(4); i > 0; i--) {
      request.addSuccess(operation(random, levels));
    }
    for (int i = random.nextInt(3); i > 0; i--) {
      request.addFailure(operation(random, levels));
    }
    return request.build();
  }

  private static RequestOp operation(Random random, int levels) {
    String key = KEYS.get(random.nextInt(KEYS.size()));
    return switch (random.nextInt(levels == 0 ? 4 : 6)) {
      case 0, 1 -> put(key);
      case 2 -> delete(key, "");
      case 3 -> delete(key, random.nextInt(8) == 0 ? "\0" : KEYS.get(random.nextInt(KEYS.size())));
      default -> nested(transaction(random, levels - 1).toBuilder());
    };
  }

  private static RequestOp put(String key) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
        .build();
  }

  private static RequestOp delete(String key, String end) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(
            DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setRangeEnd(ByteString.copyFromUtf8(end)))
        .build();
  }

  private static RequestOp nested(TxnRequest.Builder request) {
    return RequestOp.newBuilder().setRequestTxn(request).build();
  }

  private static boolean isRefused(TxnRequest request) {
    try {
      KeyRequests.check(request);
      return false;
    } catch (TrivetException refusal) {
      assertThat(refusal.code()).isEqualTo(ErrorCode.DUPLICATE_KEY);
      return true;
    }
  }

  /** The rule itself: of what one branch may run, each with each. */
  private static boolean meetInOneBranch(TxnRequest request) {
    return Stream.of(request.getSuccessList(), request.getFailureList())
        .anyMatch(branch ->
            IntStream.range(0, branch.size())
                .anyMatch(i ->
                    meetInOneBranch(branch.get(i).getRequestTxn())
                        || branch.subList(0, i).stream()
                            .anyMatch(before -> meet(before, branch.get(i)))));
  }

  private static boolean meet(RequestOp one, RequestOp other) {
    List<RequestOp> others = writes(other);
    return writes(one).stream()
        .anyMatch(first -> others.stream().anyMatch(second -> areOfOneKey(first, second)));
  }

  private static List<RequestOp> writes(RequestOp operation) {
    if (!operation.hasRequestTxn()) {
      return List.of(operation);
    }
    List<RequestOp> all = new ArrayList<>();
    operation.getRequestTxn().getSuccessList().forEach(each -> all.addAll(writes(each)));
    operation.getRequestTxn().getFailureList().forEach(each -> all.addAll(writes(each)));
    return List.copyOf(all);
  }

  private static boolean areOfOneKey(RequestOp one, RequestOp other) {
    if (one.hasRequestPut() && other.hasRequestPut()) {
      return one.getRequestPut().getKey().equals(other.getRequestPut().getKey());
    }
    return (one.hasRequestPut() && isDeleted(one, other))
        || (other.hasRequestPut() && isDeleted(other, one));
  }

  private static boolean isDeleted(RequestOp put, RequestOp deletion) {
    DeleteRangeRequest range = deletion.getRequestDeleteRange();
    return KeyRange.of(range.getKey(), range.getRangeEnd())
        .contains(put.getRequestPut().getKey().toByteArray());
  }
}

package dev.trivet.api.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.proto.etcd.TxnRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonRequestsTest {
  @ParameterizedTest
  @ValueSource(strings = {"{},", "1,", ","})
  void aRequestOfTooManyValuesIsRejected(String value) {
    JsonRequests.Single requests = new JsonRequests.Single(TxnRequest.getDefaultInstance());
    requests.add(ByteString.copyFromUtf8("{\"x\":[" + value.repeat(JsonCount.MAX_VALUES) + "1]}"));

    assertThatThrownBy(requests::next).hasMessageContaining("more than 100000 values");
  }

  @Test
  void aStreamHoldsOnlyItsIncompleteRequest() {
    JsonRequests.Sequence requests = new JsonRequests.Sequence(TxnRequest.getDefaultInstance());
    requests.add(ByteString.copyFromUtf8(" ".repeat(1000) + "{}{\"x"));

    assertThat(requests.next()).isNotNull();
    assertThat(requests.heldBytes()).isGreaterThan(1000);
    assertThat(requests.next()).isNull();
    assertThat(requests.heldBytes()).isEqualTo(3);
  }
}

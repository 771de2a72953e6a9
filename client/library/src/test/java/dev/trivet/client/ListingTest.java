package dev.trivet.client;

import static dev.trivet.client.Texts.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;
import dev.trivet.proto.etcd.ResponseHeader;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Lists the keys a to g from a node whose responses can hold only some of them. */
final class ListingTest {
  private static final List<ByteString> KEYS =
      List.of("a", "b", "c", "d", "e", "f", "g").stream().map(Texts::bytes).toList();

  private final List<Long> asked = new ArrayList<>();
  private final List<ByteString> found = new ArrayList<>();

  @Test
  void pagesShrinkUntilTheyFitInAResponse() {
    listing(2).forEachRemaining(pair -> found.add(pair.getKey()));

    assertThat(found).isEqualTo(KEYS);
    assertThat(asked).containsExactly(10L, 5L, 2L, 2L, 2L, 2L);
  }

  @Test
  void aKeyThatFitsInNoResponseIsAnError() {
    assertThatThrownBy(() -> listing(0)).hasMessage(ErrorCode.RESPONSE_TOO_LARGE.text());

    assertThat(asked).containsExactly(10L, 5L, 2L, 1L);
  }

  private Listing listing(int mostKeys) {
    return new Listing(query -> answer(query.toRequest(), mostKeys), Query.from(bytes("a")), 10);
  }

  private RangeResponse answer(RangeRequest request, int mostKeys) {
    asked.add(request.getLimit());
    if (request.getLimit() > mostKeys) {
      throw ErrorCode.RESPONSE_TOO_LARGE.exception();
    }
    List<KeyValue> rest =
        KEYS.stream()
            .filter(key ->
                ByteString.unsignedLexicographicalComparator().compare(key, request.getKey()) >= 0)
            .map(key -> KeyValue.newBuilder().setKey(key).build())
            .toList();
    return RangeResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setRevision(8))
        .addAllKvs(rest.stream().limit(request.getLimit()).toList())
        .setMore(rest.size() > request.getLimit())
        .build();
  }
}

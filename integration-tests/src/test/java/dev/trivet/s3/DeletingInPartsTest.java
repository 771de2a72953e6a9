package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import dev.trivet.client.Operations;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class DeletingInPartsTest {
  @Test
  void aRangeThatIsTooLargeForOneRequestIsDeletedInParts(@TempDir Path directory)
      throws IOException {
    try (InProcessNode node = new InProcessNode(directory)) {
      List<RequestOp> puts =
          IntStream.range(0, 100_001).mapToObj(i -> Operations.put("a/" + i, "")).toList();
      Lists.partition(puts, 128).stream()
          .map(part ->
              node.client.keys().async().txn(TxnRequest.newBuilder().addAllSuccess(part).build()))
          .toList()
          .forEach(CompletableFuture::join);
      node.client.keys().put("a0", "kept");

      assertThat(node.run(2, "del a/ --prefix")).contains("--in-parts");
      assertThat(node.run(0, "del a/ --prefix --in-parts")).contains("deleted 100001");

      assertThat(node.client.keys().prefix("a", 9).getKvsList())
          .map(KeyValue::getKey)
          .map(key -> key.toStringUtf8())
          .containsExactly("a0");
    }
  }
}

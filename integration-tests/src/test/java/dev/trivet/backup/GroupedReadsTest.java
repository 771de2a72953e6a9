package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.proto.backup.BackupsGrpc;
import dev.trivet.proto.backup.ReadExtentsRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A backup reads several small extents with one request. */
@Tag("system")
@Timeout(600)
final class GroupedReadsTest {
  private static final int BYTES = 70_000;

  @Test
  void aLostExtentEndsTheResponseAndCostsNoOtherBlob(@TempDir Path directory) throws Exception {
    try (BackupNode node = new BackupNode(directory.resolve("node"))) {
      node.client.blobs().createBucket("mail");
      ReadExtentsRequest.Builder request = ReadExtentsRequest.newBuilder();
      List<Path> files = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        ByteString content = content(i);
        var _ = node.client.blobs().put("mail", "k" + i, content::newInput);
        files.add(
            node.extents().stream().filter(file -> !files.contains(file)).findAny().orElseThrow());
        request
            .addRangesBuilder()
            .setId(node.client.blobs().head("mail", "k" + i).getExtents(0).getId())
            .setLength(BYTES);
      }
      BackupsGrpc.BackupsBlockingStub stub = BackupsGrpc.newBlockingStub(node.client.channel());
      await()
          .untilAsserted(() ->
              assertThat(stub.readExtents(request.build()).getDataList())
                  .containsExactly(content(0), content(1), content(2)));

      Files.write(files.get(1), new byte[BYTES]);
      assertThat(stub.readExtents(request.build()).getDataList()).containsExactly(content(0));
      assertThat(
              node.attempt("backup create --no-encryption --repo " + directory.resolve("repo"))
                  .err())
          .contains("lost blob mail/k1")
          .doesNotContain("mail/k0", "mail/k2");

      request.addRanges(request.getRanges(0));
      assertThatThrownBy(() -> stub.readExtents(request.build()))
          .hasMessageContaining("at most 256 ranges");
    }
  }

  private static ByteString content(int number) {
    return ByteString.copyFromUtf8(BackupNode.text(number, BYTES));
  }
}

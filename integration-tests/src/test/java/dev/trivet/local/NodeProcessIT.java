package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class NodeProcessIT {
  @TempDir Path folder = Path.of("");

  @Test
  void aNodeThatIsToldToStopEndsWithoutFailureAndStartsAgain() throws Exception {
    try (LocalCluster cluster = alone()) {
      NodeProcess node = cluster.nodes().getFirst();
      for (int start = 0; start < 2; start++) {
        cluster.start(node);
        cluster.awaitReady(Duration.ofMinutes(1));

        assertThat(node.stop()).isZero();
      }
    }
  }

  @Test
  void aNodeThatRunsOutOfTimeToStopLogsWhereItWaitedAndKeepsItsData() throws Exception {
    try (LocalCluster cluster = LocalCluster.at(folder, 1, List.of("-Dtrivet.stop-millis=0"))) {
      NodeProcess node = cluster.nodes().getFirst();
      cluster.start(node);
      cluster.awaitReady(Duration.ofMinutes(1));
      ByteString key = ByteString.copyFromUtf8("key");
      try (TrivetClient client = TestClients.connect(cluster.endpoints())) {
        var _ = client.keys().put(key, key);
      }

      assertThat(node.stop()).isEqualTo(143);
      assertThat(node.logFile())
          .content()
          .containsPattern("the node has not closed within 0 ms.*Main\\.main");

      cluster.start(node);
      cluster.awaitReady(Duration.ofMinutes(1));
      try (TrivetClient client = TestClients.connect(cluster.endpoints())) {
        assertThat(client.keys().get(key)).isPresent();
      }
    }
  }

  @Test
  void aNodeThatServesSaysWhereWhatItIsAndWhatToDoNext() throws Exception {
    try (LocalCluster cluster = alone()) {
      NodeProcess node = cluster.nodes().getFirst();
      cluster.start(node);

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(node.logFile())
                  .content()
                  .contains("  clients  " + node.endpoint())
                  .contains("  data     " + node.directory())
                  .contains("  role     leader in term ")
                  .contains("  next     trivet cluster status --endpoints " + node.endpoint()));
    }
  }

  @Test
  void aNodeThatMustNotServeSaysSoByItsExitCode() throws Exception {
    try (LocalCluster cluster = alone()) {
      NodeProcess node = cluster.nodes().getFirst();
      Files.createDirectories(node.directory());
      Files.writeString(node.directory().resolve("holiday.jpg"), "not ours");
      cluster.start(node);

      assertThat(node.awaitEnd()).isEqualTo(ErrorCode.DATA_FOREIGN.exitCode());
      assertThat(Files.readString(node.logFile())).contains("holiday.jpg");
    }
  }

  @Test
  void aNodeWhoseStoreCannotBeOpenedNamesTheFileAndDoesNotCallItABug() throws Exception {
    try (LocalCluster cluster = alone()) {
      NodeProcess node = cluster.nodes().getFirst();
      cluster.start(node);
      cluster.awaitReady(Duration.ofMinutes(1));
      assertThat(node.stop()).isZero();
      Path lock = node.directory().resolve("store/LOCK");
      Files.delete(lock);
      Files.createDirectory(lock);
      cluster.start(node);

      assertThat(node.awaitEnd()).isEqualTo(ErrorCode.LOCAL_IO.exitCode());
      assertThat(Files.readString(node.logFile()))
          .contains(lock + ": Is a directory", ErrorCode.LOCAL_IO.nextStep())
          .doesNotContain("this is a bug");
    }
  }

  @Test
  void eachLineOfALogInJsonIsAnEvent() throws Exception {
    try (LocalCluster cluster = alone()) {
      NodeProcess node = cluster.nodes().getFirst();
      cluster.start(node, List.of(), List.of("--log-format", "json", "--log-level", "DEBUG"));
      cluster.awaitReady(Duration.ofMinutes(1));
      assertThat(node.stop()).isZero();

      assertThat(Files.readAllLines(node.logFile()))
          .isNotEmpty()
          .allSatisfy(line -> assertThat(line).startsWith("{\"time\":").endsWith("}"));
    }
  }

  @Test
  void aNodeHasTheLimitsOfRequestsThatItWasTold() throws Exception {
    try (LocalCluster cluster = alone()) {
      cluster.start(
          cluster.nodes().getFirst(),
          List.of(),
          List.of("--max-request-bytes", "4k", "--max-key-bytes", "100", "--max-txn-ops", "2"));
      cluster.awaitReady(Duration.ofMinutes(1));
      try (TrivetClient client = TestClients.connect(cluster.endpoints())) {
        ByteString key = ByteString.copyFromUtf8("key");
        RequestOp get =
            RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)).build();
        TxnRequest two = TxnRequest.newBuilder().addSuccess(get).addSuccess(get).build();

        var _ = client.keys().put(key, ByteString.copyFrom(new byte[3_900]));
        assertThatThrownBy(() -> client.keys().put(key, ByteString.copyFrom(new byte[4_200])))
            .hasMessage("etcdserver: request is too large");
        assertThatThrownBy(() -> client.keys().put(bytes(101), key))
            .hasMessage("the key has 101 bytes, the most here are 100");
        assertThatThrownBy(() -> client.keys().txn(nested(putOf(bytes(101)))))
            .hasMessage("the key has 101 bytes, the most here are 100");
        var _ = client.keys().txn(nested(putOf(bytes(100))));
        var _ = client.keys().txn(two);
        assertThatThrownBy(() -> client.keys().txn(two.toBuilder().addSuccess(get).build()))
            .hasMessage("etcdserver: too many operations in txn request");
      }
    }
  }

  private static ByteString bytes(int count) {
    return ByteString.copyFrom(new byte[count]);
  }

  private static RequestOp putOf(ByteString key) {
    return RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(key)).build();
  }

  private static TxnRequest nested(RequestOp operation) {
    TxnRequest inner = TxnRequest.newBuilder().addFailure(operation).build();
    return TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(inner)).build();
  }

  private LocalCluster alone() {
    return LocalCluster.at(folder, 1, List.of("-XX:TieredStopAtLevel=1"));
  }
}

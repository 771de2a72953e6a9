package dev.trivet.chaos.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.check.Finding;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.Status;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class CallsTest {
  private final Calls<String, String> calls = new Calls<>();

  private void fail(TrivetException error) throws InterruptedException {
    try (TrivetClient nobody = Clusters.connect(List.of("127.0.0.1:1"))) {
      var _ =
          calls.make(
              new WorkloadClients.Client(0, "all", nobody, new Random(1)),
              "read",
              () -> {
                throw error;
              });
    }
  }

  @Test
  void bytesThatCameAndAreNotWhatTheirDigestSaysAreAFinding() throws Exception {
    fail(ErrorCode.DATA_CORRUPT.exception("b/k: SHA-256 1, the manifest says 2"));

    assertThat(calls.wholeness().findings())
        .singleElement()
        .extracting(Finding::what)
        .isEqualTo("b/k: SHA-256 1, the manifest says 2");
  }

  @Test
  void aNodeMayRefuseToGiveDamagedBytes() throws Exception {
    fail(ErrorCode.DATA_CORRUPT.exception("damaged", Status.DATA_LOSS.asRuntimeException()));

    assertThat(calls.wholeness().passed()).isTrue();
    assertThat(calls.operations()).hasSize(1);
  }
}

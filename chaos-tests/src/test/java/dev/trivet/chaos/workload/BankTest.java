package dev.trivet.chaos.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.history.bank.BankResponse;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A real node, for accounts are moved by transactions. */
@Timeout(value = 240, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class BankTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @Test
  void whatAnotherBankLeftBehindConcernsNoLaterOne(@TempDir Path folder) throws Exception {
    List<Judgement> judgements;
    try (LocalCluster cluster = LocalCluster.at(folder, 1, List.of("-XX:TieredStopAtLevel=1"))) {
      cluster.startAll();
      cluster.awaitReady(PATIENCE);
      try (TrivetClient client = Clusters.connect(cluster.endpoints());
          Bank bank = new Bank(cluster.endpoints(), 1)) {
        var _ = client.keys().put(ByteString.copyFromUtf8("bank/0"), ByteString.copyFromUtf8("1"));

        bank.start();
        await().atMost(PATIENCE).until(() -> hasRead(bank));
        bank.stop();

        judgements = bank.judge();
      }
    }
    assertThat(judgements).allMatch(Judgement::passed);
  }

  private static boolean hasRead(Bank bank) {
    return bank.operations().stream()
        .anyMatch(operation ->
            operation.result() instanceof Result.Answered<BankResponse>(BankResponse answer)
                && answer instanceof BankResponse.Balances);
  }
}

package dev.trivet.bench.apps;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.trivet.proto.cli.AppBenchRow;
import dev.trivet.proto.cli.AppBenchRow.Cost;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class CostMeterTest {
  private final CostMeter.Reading start = new CostMeter.Reading();
  private final CostMeter.Reading end = new CostMeter.Reading();

  @Test
  void requestsAddUpOverProcessesButTheCommonLogCountsOnce() {
    start.addMetrics(node(100, 10));
    start.addMetrics(node(98, 0));
    start.addMetrics(mount(1000));
    end.addMetrics(node(140, 30) + "grpc_server_started_total{grpc_method=\"New\"} 5\n");
    end.addMetrics(node(150, 10));
    end.addMetrics(mount(3000));

    assertThat(end.since(start, 10).getCostsList())
        .extracting(Cost::getName, Cost::getPerOp, Cost::getPartsMap)
        .containsExactly(
            tuple("Raft entries", 5.0, Map.of()),
            tuple("FUSE requests", 200.0, Map.of("other", 200.0)),
            tuple("gRPC calls", 3.5, Map.of("Mutate", 3.0, "New", 0.5)),
            tuple("framed requests", 0.0, Map.of()));
  }

  @Test
  void onlyTheThreadsOfCompilersCountAsCompilation() {
    start.addThread("mounts", "7 (C2 CompilerThre) S 1 1 1 0 -1 64 9 0 0 0 100 10 0 0 20");
    end.addThread("mounts", "7 (C2 CompilerThre) S 1 1 1 0 -1 64 9 0 0 0 130 20 0 0 20");
    end.addThread("mounts", "8 (fuse (1)) S 1 1 1 0 -1 64 9 0 0 0 500 500 0 0 20");
    end.addThread("mounts", "");

    assertThat(end.since(start, 4).getCostsList())
        .extracting(Cost::getName, Cost::getPerOp)
        .containsExactly(tuple("CPU ms of their JIT compilers", 100.0));
  }

  @Test
  void aProcessThatIsNamedAsServerAndMountCountsOnce() throws IOException {
    List<Long> self = List.of(ProcessHandle.current().pid());

    AppBenchRow.Builder row = new CostMeter(self, self, List.of()).since(start, 1);

    assertThat(row.getCostsList())
        .extracting(Cost::getName)
        .containsExactly("CPU ms of the mounts", "CPU ms of their JIT compilers");
    assertThat(row.getServerCpuUsPerOp()).isPositive().isEqualTo(row.getCosts(0).getPerOp() * 1000);
  }

  @Test
  void anAddressNeedsAPort() {
    assertThatThrownBy(() -> new CostMeter(List.of(), List.of(), List.of("localhost")))
        .hasMessageContaining("needs HOST:PORT, got 'localhost'");
  }

  private static String node(int index, int calls) {
    return """
    # TYPE trivet_log_committed_index gauge
    trivet_log_committed_index %d
    grpc_server_started_total{grpc_service="Files",grpc_method="Mutate"} %d
    grpc_server_handled_total{grpc_service="Files",grpc_method="Mutate"} %<d
    """
        .formatted(index, calls);
  }

  private static String mount(int requests) {
    return """
    trivet_mount_request_duration_seconds_bucket{volume="v",operation="other",le="+Inf"} %d
    trivet_mount_request_duration_seconds_count{volume="v",operation="other"} %<d
    trivet_mount_request_duration_seconds_count{volume="v",operation="read"} 7
    """
        .formatted(requests);
  }
}

package dev.trivet.local;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.large.DataSet;
import dev.trivet.chaos.large.ReplacementRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class ReplacedNodeIT {
  @TempDir Path folder;

  /** With more extents than one census of the members covers. */
  @Test
  void aReplacedNodeGetsEveryExtentUnderLoad() throws Exception {
    DataSet data = new DataSet(44_000);

    Map<String, Double> rows =
        ReplacementRun.measure(data, folder, List.of("-XX:TieredStopAtLevel=1")).rows();

    double written = requireNonNull(rows.get("Objects written meanwhile"));
    assertThat(written).isPositive();
    assertThat(rows.get("Extent files on the new node"))
        .isGreaterThanOrEqualTo(data.extents() + written);
  }
}

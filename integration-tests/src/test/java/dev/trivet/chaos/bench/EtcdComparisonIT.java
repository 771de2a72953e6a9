package dev.trivet.chaos.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes of both systems, for five seconds each. */
@Tag("long")
@Tag("exclusive")
final class EtcdComparisonIT {
  @TempDir private Path folder;

  @Test
  void bothSystemsDoTheSameWorkAndEndInOneRow() {
    var _ = ForeignProgram.ETCD.require();
    StringWriter said = new StringWriter();

    int code =
        EtcdComparison.commandLine()
            .setOut(new PrintWriter(said))
            .execute(
                "--loads=put",
                "--clients=16",
                "--rounds=1",
                "--seconds=5",
                "--warm=0",
                "--work-dir=" + folder.resolve("data"));

    assertThat(said.toString().lines().skip(2))
        .singleElement()
        .asString()
        .matches("\\| put \\| 16 \\| [1-9][\\d,]* \\| [1-9][\\d,]* \\| .*");
    assertThat(code).isZero();
  }
}

package dev.trivet.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.chaos.environment.IdleProcesses;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real processes; the folder that stands for a disk is not there while it is cut. */
@Tag("system")
final class PowerFaultsTest {
  private static final String DISK =
      """
      #!/bin/sh
      case "$1 $2" in
        "cut "*/n2) echo "n2's disk refuses"; exit 1 ;;
        "cut "*) mv "$2" "$2.cut" ;;
        "back "*) [ ! -e "$2.cut" ] || mv "$2.cut" "$2" ;;
      esac
      """;

  @TempDir private Path folder;

  @Test
  void aPowerCutThatFailsAtTheSecondDiskLeavesAllDisksThereAndAllNodesRunning() throws Exception {
    try (IdleProcesses nodes = new IdleProcesses(folder, disk(), 3)) {
      nodes.startAll();
      FaultContext scene = new FaultContext(nodes, 1);

      assertThatThrownBy(() -> scene.inflict(Faults.named(List.of("power-all")).getFirst()))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("n2's disk refuses");

      for (Node node : nodes.nodes()) {
        LocalNode local = node.local();
        assertThat(local.disk().isGone()).as("the disk of " + node.name() + " is gone").isFalse();
        assertThat(local.isRunning()).as(node.name() + " runs").isTrue();
        assertThat(local.standstill().isThere()).as(node.name() + " is paused").isFalse();
      }
    }
  }

  private Path disk() throws IOException {
    Path program =
        Files.createFile(
            folder.resolve("disk"),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
    return Files.writeString(program, DISK);
  }
}

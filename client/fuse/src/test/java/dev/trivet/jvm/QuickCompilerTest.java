package dev.trivet.jvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class QuickCompilerTest {
  @Test
  void theLauncherReadsTheSameFlags() throws IOException {
    assertThat(Files.readAllLines(Path.of("../../deploy/jvm/quick.args")))
        .filteredOn(line -> line.startsWith("-"))
        .isEqualTo(QuickCompiler.FLAGS);
    assertThat(Files.readAllLines(Path.of("../../deploy/jvm/optimizing.args")))
        .filteredOn(line -> line.startsWith("-"))
        .isEqualTo(QuickCompiler.OPTIMIZING_FLAGS);
  }

  @Test
  void theCoresDecideUnlessTheSettingDoes() {
    assertThat(QuickCompiler.flags("", 4)).isEqualTo(QuickCompiler.FLAGS);
    assertThat(QuickCompiler.flags("auto", 5)).isEqualTo(QuickCompiler.OPTIMIZING_FLAGS);
    assertThat(QuickCompiler.flags("quick", 64)).isEqualTo(QuickCompiler.FLAGS);
    assertThat(QuickCompiler.flags("optimizing", 1)).isEqualTo(QuickCompiler.OPTIMIZING_FLAGS);
    assertThatThrownBy(() -> QuickCompiler.flags("fast", 1)).hasMessageContaining("not 'fast'");
  }

  @Test
  void aRestartKeepsTheOperatorsOwnFlags() {
    List<String> command = new ArrayList<>(List.of("java", "@jvm/node.args", "@jvm/quick.args"));
    command.addAll(QuickCompiler.FLAGS);
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "Main", ""));

    assertThat(QuickCompiler.without(command))
        .containsExactly("java", "@jvm/node.args", "-XX:TieredStopAtLevel=1", "Main", "");
  }
}

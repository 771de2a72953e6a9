package dev.trivet.cli.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.cli.Cli;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class CommonSettingsTest {
  @Test
  void theyAreRealSettings() {
    assertThat(SettingNames.all(Cli.commandLineFor("get")).keySet()).containsAll(Settings.COMMON);
  }

  @Test
  void aCommandWithoutThemDoesNotBuildTheOthersToAcceptThem() {
    Map<String, String> environment =
        Map.of("TRIVET_CONFIG", "/dev/null", "TRIVET_ENDPOINTS", "10.0.0.1:2379");

    Settings settings =
        Settings.apply(
            Cli.commandLineFor("version"),
            new String[] {"version"},
            environment,
            () -> {
              throw new AssertionError("all commands were built");
            });

    assertThat(settings.valueOf("endpoints")).isEqualTo("10.0.0.1:2379");
  }
}

package dev.trivet.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.cli.settings.Settings;
import dev.trivet.client.SmallNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SettingsTest {
  private final CommandUse use = new CommandUse();

  @TempDir private Path folder;
  private SmallNode node;

  @BeforeEach
  void start() throws IOException {
    node = SmallNode.start();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void aFlagGoesBeforeTheEnvironmentThatBeforeTheFileAndThatBeforeTheDefault() throws IOException {
    String good = node.endpoint();
    String bad = "127.0.0.1:1";
    Path file = write("endpoints = " + bad + "\ntimeout = 0.2\n");
    Map<String, String> none = Map.of("TRIVET_CONFIG", file.toString());
    Map<String, String> set =
        Map.of("TRIVET_CONFIG", file.toString(), "TRIVET_ENDPOINTS", good, "TRIVET_TIMEOUT", "60");
    Map<String, String> wrong =
        Map.of("TRIVET_CONFIG", file.toString(), "TRIVET_ENDPOINTS", bad, "TRIVET_TIMEOUT", "60");

    assertThat(use.run(none, "put", "k", "v")).isEqualTo(4);
    assertThat(use.run(set, "put", "k", "v")).isZero();
    assertThat(use.run(wrong, "put", "k", "v", "--endpoints", good)).isZero();
    assertThat(use.run(Map.of(), "get", "k", "--config", write("get.limit = -1").toString()))
        .isEqualTo(2);
    assertThat(use.errors()).contains("limit is -1; it must be at least 0");
  }

  @Test
  void aPathThatWouldNameAnotherDirectoryIsRejectedWithTheCause() throws IOException {
    Map<String, String> causes =
        Map.of(
            "\"/mnt/disk\"", "quotation marks",
            "/mnt/disk  # nightly", "a comment",
            "~/backups", "only a shell expands",
            "$HOME/backups", "only a shell expands",
            "/mnt/disk\u00a0", "invisible");

    for (Map.Entry<String, String> each : causes.entrySet()) {
      Path file = write("repo = " + each.getKey());
      assertThat(use.run(Map.of(), "backup", "ls", "--config=" + file)).isEqualTo(2);
      assertThat(use.errors())
          .anyMatch(line -> line.contains(each.getValue()) && line.contains(each.getKey()));
    }
    assertThat(use.run(Map.of("TRIVET_CACERT", "'ca.pem'"), "get", "k")).isEqualTo(2);
    assertThat(use.errors()).anyMatch(line -> line.contains("TRIVET_CACERT) has quotation marks"));
    assertThat(use.run(Map.of(), "backup", "ls", "--repo=~/backups")).isEqualTo(2);
    assertThat(use.errors()).anyMatch(line -> line.contains("--repo begins with ~"));
  }

  @Test
  void anArgumentFileInAnotherEncodingIsRejected() throws IOException {
    Path file = Files.writeString(write(""), "données", StandardCharsets.ISO_8859_1);

    assertThatThrownBy(
            () -> Settings.requireTextInArgumentFiles(new String[] {"serve", "@" + file}))
        .hasMessageContaining("not UTF-8");
  }

  @Test
  void aKeyThatIsNothingIsRejected() throws IOException {
    int code = use.run(Map.of(), "version", "--config=" + write("endpoint = a:1"));

    assertThat(code).isEqualTo(2);
    assertThat(use.errors().getFirst()).contains("sets the unknown key 'endpoint'");
  }

  @Test
  void oneCommandsSettingIsIgnoredByTheOthers() throws IOException {
    Path file = write("lock.ttl = 30\nelect.wait = 5\nget.limit = 5\n");

    assertThat(use.run(Map.of("TRIVET_CONFIG", file.toString()), "version")).isZero();
  }

  @Test
  void aVariableThatIsNothingIsRejected() {
    int code = use.run(Map.of("TRIVET_ENDPOINT", "a:1"), "version");

    assertThat(code).isEqualTo(2);
    assertThat(use.errors().getFirst()).contains("unknown variable TRIVET_ENDPOINT;");
  }

  @Test
  void trivetVariablesOfOtherProgramsAreNotSettings() {
    Map<String, String> foreign =
        Map.of(
            "TRIVET_SERVICE_HOST", "10.0.0.1",
            "TRIVET_CLIENT_SERVICE_PORT", "2379",
            "TRIVET_PORT_2379_TCP_ADDR", "10.0.0.1",
            "TRIVET_PORT", "tcp://10.0.0.1:2379",
            "TRIVET_SERVE_PORT", "udp://10.0.0.1:2379",
            "TRIVET_STACK_HOST_1", "a",
            "TRIVET_LOCK_TOKEN", "5",
            "OTHER", "x");

    assertThat(use.run(foreign, "version", "-o", "value")).isZero();
  }

  @Test
  void aPortVariableThatNoContainerEngineSetIsAnUnknownSetting() {
    int code = use.run(Map.of("TRIVET_SERVE_PORT", "2379"), "version");

    assertThat(code).isEqualTo(2);
    assertThat(use.errors().getFirst()).contains("sets the unknown variable TRIVET_SERVE_PORT;");
  }

  @Test
  void aKeyThatIsSetTwiceAndAFileThatIsNotThereAreErrors() throws IOException {
    assertThat(use.run(Map.of(), "version", "--config", write("timeout=1\ntimeout=2").toString()))
        .isEqualTo(2);
    assertThat(use.run(Map.of(), "version", "--config", folder.resolve("none").toString()))
        .isEqualTo(2);

    assertThat(use.errors().getFirst()).contains("sets 'timeout' twice");
    assertThat(use.errors().get(2)).contains("cannot read the settings in");
  }

  @Test
  void spacesAroundKeysAndValuesAreIgnored() throws IOException {
    String mark = " \t";
    Path file = write("~# comment\n~\n~get.limit ~=~ -1~ \n".replace("~", mark));

    assertThat(use.run(Map.of("TRIVET_CONFIG", file.toString()), "get", "k")).isEqualTo(2);
    assertThat(use.run(Map.of("TRIVET_GET_LIMIT", mark + "-2" + mark), "get", "k")).isEqualTo(2);

    assertThat(use.errors())
        .contains("limit is -1; it must be at least 0", "limit is -2; it must be at least 0");
  }

  private Path write(String text) throws IOException {
    Path file = Files.createTempFile(folder, "trivet", ".properties");
    Files.writeString(file, text);
    return file;
  }
}

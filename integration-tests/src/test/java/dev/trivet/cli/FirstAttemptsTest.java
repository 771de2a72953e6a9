package dev.trivet.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.local.CommandRun;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.bootstrap.InitialMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What people type before they have read the manual does what they expect. */
@Tag("system")
final class FirstAttemptsTest {
  private static InProcessCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) {
    cluster = new InProcessCluster(directory, 1);
    cluster.awaitStart("n1");
    run("cluster status --wait-healthy 120");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void helpAndStatusAreCommands() {
    assertThat(CommandRun.of("help")).isEqualTo(CommandRun.of("--help"));
    assertThat(CommandRun.of("help", "volume", "ls").out()).contains("List the volumes");
    assertThat(run("status")).contains("verdict: ");
    run("put help status");
    assertThat(run("get help -o value")).startsWith("status");
  }

  @Test
  void theVersionIsAlsoAnOption() {
    assertThat(CommandRun.of("--version")).isEqualTo(CommandRun.of("version"));
    assertThat(CommandRun.of("--version", "-o", "json").out()).startsWith("{\"version\":");
  }

  @Test
  void aQuotaIsListedWithItsUnitAndExactlyForPrograms() {
    run("volume create round --quota 50g");
    run("volume create half --quota 1.5g");
    run("volume create odd --quota 5000001");
    run("volume create open");

    assertThat(run("volume ls"))
        .containsPattern("round +0 B +50 GiB ")
        .containsPattern("half +0 B +1.5 GiB ")
        .containsPattern("odd +0 B +4.8 MiB ")
        .containsPattern("open +0 B +none ");
    assertThat(run("volume ls -o json")).contains("\"quota_bytes\":\"5000001\"");
  }

  @Test
  void anUploadedFileGetsTheTypeOfItsExtension(@TempDir Path site) throws IOException {
    Map<String, String> types =
        Map.of(
            "index.html", "text/html",
            "a#1.PNG", "image/png",
            "font.woff2", "font/woff2",
            "html", "application/octet-stream",
            "data.unheard", "application/octet-stream");
    for (String name : types.keySet()) {
      Files.writeString(site.resolve(name), name);
    }

    run("blob sync --create-bucket " + site + " trivet:site/");
    run("blob cp " + site.resolve("html") + " trivet:site/copy.css");
    run("blob cp --content-type text/plain " + site.resolve("html") + " trivet:site/given.html");

    types.forEach((name, type) -> assertThat(run("blob stat trivet:site/" + name)).contains(type));
    assertThat(run("blob stat trivet:site/copy.css")).contains("text/css");
    assertThat(run("blob stat trivet:site/given.html")).contains("text/plain");
  }

  @Test
  void aMalformedAddressIsNamed() {
    assertThatThrownBy(() -> new InitialMember.Addresses("a:1", "a:2", ""))
        .hasMessageContaining("--client, serve.client");
  }

  private static String run(String command) {
    String line = command + " --timeout=60 --endpoints=" + cluster.endpoint();
    CommandRun run = CommandRun.of(line.split(" ", -1));
    assertThat(run.code()).as(run.toString()).isZero();
    return run.out();
  }
}

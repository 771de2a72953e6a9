package dev.trivet.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.Resources;
import com.google.protobuf.ByteString;
import dev.trivet.cli.Cli;
import dev.trivet.cli.settings.SettingNames;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The launcher as scripts call it, at a node. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class LauncherIT {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** What a shell prints for a letter that is not ASCII, however the shell itself sees it. */
  private static final String LETTERS = "a=$(printf '\\303\\244'); o=$(printf '\\303\\266'); ";

  @TempDir private static Path folder;
  private static LocalCluster cluster;
  private static TrivetClient client;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    TestDistribution.install(folder);
    cluster = LocalCluster.at(folder, 1, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(PATIENCE);
    client = TestClients.connect(cluster.endpoints());
  }

  @AfterAll
  static void stop() {
    TestClients.close(client, cluster);
  }

  @Test
  void aDistributionStartsAfterAMoveAndIgnoresTheCachesOfItsOldPath() throws Exception {
    String script =
        """
        mkdir -p old/deploy && cp -pRL trivet lib *.aot old && cp -R deploy/jvm old/deploy
        echo "$PWD/old/lib" >old/aot-origin
        cache() { TRIVET_JVM_OPTIONS=-XX:+PrintCommandLineFlags "$1/trivet" version | grep -c AOTCache; }
        cache old
        mv old 'new place'
        cache 'new place'
        'new place/trivet' version
        """;

    assertThat(run(Map.of(), "cd " + folder + " || exit\n" + script)).startsWith("1\n0\ntrivet ");
  }

  @Test
  void aShortCommandLoadsOnlyItsOwnClassesAndThoseFromTheArchive() throws Exception {
    String script =
        "TRIVET_ENDPOINTS=127.0.0.1:1 TRIVET_JVM_OPTIONS=-Xlog:class+load ./trivet version | grep dev.trivet";

    assertThat(run(Map.of(), "cd " + folder + " || exit\n" + script))
        .contains("VersionCommand source: shared objects file")
        .contains("CommandHelp source: shared objects file")
        .doesNotContain("GetCommand", "ServeCommand", "TrivetClient");
  }

  @Test
  void aTransferHashesWithNativeCodeAndTakesItsClassesFromTheArchive() throws Exception {
    String script =
        """
        echo text | TRIVET_JVM_OPTIONS=-Xlog:class+load trivet blob cp --create-bucket - trivet:native/a |
          grep -E 'BlobCpCommand |OpenSSLMessageDigestJDK|GetCommand '
        """;

    assertThat(run(Map.of(), script))
        .contains("BlobCpCommand source: shared objects file", "OpenSSLMessageDigestJDK$SHA256")
        .doesNotContain("GetCommand");
  }

  @ParameterizedTest
  @CsvSource({"get present, GetCommand", "blob ls, BlobCommand"})
  void aCommandLoadsNoOtherCommandsClassWhateverTheEnvironmentSets(String command, String own)
      throws Exception {
    var _ = client.keys().put("present", "1");
    Set<String> used =
        Cli.commandLineFor(command.split(" ", -1))
            .parseArgs(command.split(" ", -1))
            .asCommandLineList()
            .stream()
            .flatMap(parsed -> SettingNames.keysOf(parsed.getCommandSpec()))
            .collect(Collectors.toSet());
    Map<String, String> environment = new HashMap<>();
    for (String key :
        Resources.readLines(Resources.getResource(SettingNames.class, "settings.txt"), UTF_8)) {
      if (!key.startsWith("#") && !used.contains(key)) {
        environment.put("TRIVET_" + key.replaceAll("[.-]", "_").toUpperCase(Locale.ROOT), "x");
      }
    }
    environment.put("TRIVET_JVM_OPTIONS", "-Xlog:class+load");

    String loaded =
        run(
            environment,
            "trivet "
                + command
                + " | grep -oE 'dev.trivet.[a-z.]*\\.[A-Za-z]+Command ' | grep -v proto");

    assertThat(environment).containsKeys("TRIVET_REPO", "TRIVET_SERVE_DATA_DIR");
    assertThat(loaded.lines()).singleElement().asString().endsWith("." + own + " ");
  }

  @Test
  void argumentsKeepTheirLettersWithoutALocaleOfUtf8() throws Exception {
    String script =
        LETTERS + "trivet put $a 1 && trivet put $o 2 && trivet get $a && trivet get $o $o$o";

    assertThat(run(Map.of("LC_ALL", "C"), script)).endsWith("\n1\nö\t2\n");
    assertThat(run(Map.of("LANG", "xx_XX.UTF-8"), script)).endsWith("\n1\nö\t2\n");
  }

  @Test
  void eachKindOfCommandGetsItsFlagsAndOverridesComeLast() throws Exception {
    String script = "trivet %s --help | grep -E ' (MaxHeapSize|TieredStopAtLevel|UseG1GC) '";
    Map<String, String> print = Map.of("TRIVET_JVM_OPTIONS", "-XX:+PrintFlagsFinal");
    Map<String, String> override =
        Map.of("TRIVET_JVM_OPTIONS", "-XX:+PrintFlagsFinal -Xmx128m -XX:+UseSerialGC");

    assertThat(run(print, script.formatted("get"))).containsPattern("TieredStopAtLevel += 1");
    assertThat(run(print, "TRIVET_JVM_COMPILER=optimizing " + script.formatted("mount")))
        .containsPattern("TieredStopAtLevel += 4");
    assertThat(run(print, "taskset -c 0 " + script.formatted("mount")))
        .containsPattern("TieredStopAtLevel += 1");
    assertThat(run(print, script.formatted("serve"))).containsPattern("UseG1GC += true");
    assertThat(run(override, script.formatted("serve")))
        .containsPattern("UseG1GC += false")
        .containsPattern("MaxHeapSize += " + (128 << 20));
  }

  @Test
  void whatRunsUnderALockHasTheLocaleOfTheCaller() throws Exception {
    String script = "trivet lock locale -- sh -c 'echo ${LC_ALL-none}'";

    assertThat(run(Map.of("LC_ALL", "C"), script)).isEqualTo("C\n");
    assertThat(run(Map.of(), script)).isEqualTo("none\n");
  }

  @Test
  void whatStandardOutputDoesNotTakeIsAnError() throws Exception {
    String script =
        """
        trivet put full/a 1 >/dev/full; echo $?
        trivet get full/ --prefix --limit 0 >/dev/full; echo $?
        trivet --help >/dev/full; echo $?
        echo bytes | trivet blob cp --create-bucket - trivet:full/blob >/dev/full; echo $?
        trivet blob cat full/blob >/dev/full; echo $?
        trivet volume create full >/dev/null; trivet volume export full - >/dev/full; echo $?
        """;

    assertThat(run(Map.of(), script).lines())
        .hasSize(6)
        .containsOnly(Integer.toString(ErrorCode.LOCAL_IO.exitCode()));
    assertThat(Files.readAllLines(folder.resolve("errors")))
        .filteredOn(line -> line.contains("standard output"))
        .hasSize(6);
  }

  @Test
  void aClosedPipeEndsACommandWithoutAnError() throws Exception {
    String script =
        """
        trivet put pipe/key value >/dev/null
        echo bytes | trivet blob cp --create-bucket - trivet:pipe/blob >/dev/null
        trivet volume create pipe >/dev/null
        exec 2>&1 3> >(true)
        wait $!
        for command in 'cluster status' 'get pipe/key -o yaml' --help --version 'watch pipe/key --rev 1' \\
          'blob cat pipe/blob' 'volume export pipe -'; do
          trivet $command >&3
          echo $?
        done
        """;

    assertThat(run(Map.of(), script).lines()).hasSize(7).containsOnly("141");
  }

  @Test
  void aDownloadGoesWhereTheKernelFindsItsPath() throws Exception {
    String script =
        """
        mkdir -p releases/5 shared releases/shared && ln -s releases/5 current
        echo outer > shared/config
        echo new | trivet blob cp --create-bucket - trivet:link/config
        trivet blob cp trivet:link/config current/../shared/config
        cat shared/config releases/shared/config
        """;

    assertThat(run(Map.of(), "cd $(mktemp -d -p " + folder + ") &&\n" + script))
        .endsWith("outer\nnew\n");
  }

  @Test
  void aWatchEndsWhenItsReaderHasGone() throws Exception {
    Process watch = start(Map.of(), "trivet watch read/once --rev 1 | head -n 1");

    await()
        .atMost(PATIENCE)
        .until(() -> {
          var _ = client.keys().put(text("read/once"), text("again"));
          return !watch.isAlive();
        });

    assertThat(output(watch)).isEqualTo("PUT\tread/once\tagain\n");
  }

  @Test
  void allKeysAreListedHoweverLargeTheirValuesAre() throws Exception {
    ByteString large = text("x".repeat(1_000_000));
    for (int i = 10; i < 50; i++) {
      var _ = client.keys().put(text("large/" + i), large);
    }

    assertThat(run(Map.of(), "trivet get large/ --prefix --limit 0 | cut -c 1-8"))
        .hasLineCount(40)
        .startsWith("large/10\nlarge/11\n")
        .endsWith("large/49\n");
  }

  /** What a script has printed. */
  private static String run(Map<String, String> locale, String script) throws Exception {
    return output(start(locale, script));
  }

  private static Process start(Map<String, String> locale, String script) throws IOException {
    ProcessBuilder builder = new ProcessBuilder("bash", "-c", script);
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.equals("LANG") || name.startsWith("LC_"));
    environment.putAll(locale);
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("PATH", folder + File.pathSeparator + environment.get("PATH"));
    environment.put("TRIVET_ENDPOINTS", cluster.endpoints().getFirst());
    return builder.redirectError(folder.resolve("errors").toFile()).start();
  }

  private static String output(Process process) throws IOException {
    return new String(process.getInputStream().readAllBytes(), UTF_8);
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}

package dev.trivet.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the image's entry point outside a container, in the image's directory layout. */
@Tag("system")
final class ImageEntrypointIT {
  @TempDir private Path home;

  @BeforeEach
  void install() throws IOException {
    Files.copy(
        Path.of("../deploy/image/entrypoint"),
        home.resolve("entrypoint"),
        StandardCopyOption.COPY_ATTRIBUTES);
    Files.copy(Path.of("../deploy/image/agent"), home.resolve("agent"));
    Files.createSymbolicLink(home.resolve("jvm"), Path.of("../deploy/jvm").toRealPath());
    Files.createSymbolicLink(home.resolve("runtime"), Path.of(System.getProperty("java.home")));
    Files.writeString(
        home.resolve("class-path"), "-cp \"" + System.getProperty("java.class.path") + "\"\n");
  }

  @Test
  void aStackThatSetsOnlyTheMemoryKeepsTheOtherFlags() throws Exception {
    assertThat(run("-Xmx300m -XX:+PrintCommandLineFlags", "serve", "--print-config"))
        .contains("-XX:MaxHeapSize=" + (300 << 20), "-XX:+UseG1GC", "-XX:MaxTenuringThreshold=2")
        .contains("serve.name = default");
  }

  @Test
  void oneSettingChoosesTheCompiler() throws Exception {
    String print = "-XX:+PrintCommandLineFlags --dry-run";

    assertThat(run(List.of("env", "TRIVET_JVM_COMPILER=quick"), print, "serve"))
        .contains("-XX:TieredStopAtLevel=1");
    assertThat(run(List.of("env", "TRIVET_JVM_COMPILER=optimizing"), print, "volume-plugin"))
        .contains("-XX:+UseG1GC", "-XX:Tier3InvocationThreshold=20")
        .doesNotContain("TieredStopAtLevel", "Unrecognized");
    assertThat(run(List.of("env", "TRIVET_JVM_COMPILER=fast"), print, "serve"))
        .contains("must be auto, quick or optimizing, not 'fast'");
  }

  @Test
  void onlyAStackThatSaysSoIsInsecure() throws Exception {
    assertThat(run("", "serve", "--print-config")).contains("serve.insecure = false");
    assertThat(run(List.of("env", "TRIVET_STACK_INSECURE=true"), "", "serve", "--print-config"))
        .contains("serve.insecure = true");
  }

  @Test
  void theKeyHistoryOfAStackBecomesTheNodesRetention() throws Exception {
    assertThat(run(List.of("env", "TRIVET_STACK_KEY_HISTORY=24h"), "", "serve", "--print-config"))
        .contains("serve.auto-compaction-retention = 24h");
  }

  /** Released stack files select the collector, and commands in their containers inherit that. */
  @Test
  void anOverrideMaySelectAnotherCollector() throws Exception {
    assertThat(run("-XX:+UseG1GC -XX:+PrintCommandLineFlags", "version"))
        .contains("-XX:+UseG1GC", "-XX:TieredStopAtLevel=1", "\ntrivet ");
  }

  @Test
  void noMachineCodeIsLoadedFromTheAotCache() throws Exception {
    assertThat(run("-XX:+PrintCommandLineFlags --dry-run", "serve"))
        .contains("-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching");
  }

  @Test
  void theDriverStackCanStartTheAgent() throws Exception {
    assertThat(run("-Xmx24m", "volume-agent")).contains("usage: VolumeAgent");
  }

  @ParameterizedTest
  @CsvSource({
    "memory.max, 640, serve, 256, 192",
    "memory/memory.limit_in_bytes, 2560, serve, 1024, 768",
    "memory.max, 384, volume-plugin, 128, 96"
  })
  void theSizesFollowTheMemoryLimit(
      String file, long limitMib, String command, long heapMib, long directMib) throws Exception {
    assertThat(runLimited(file, "" + (limitMib << 20), "", command))
        .contains("-XX:MaxHeapSize=" + (heapMib << 20) + " ")
        .contains("-XX:MaxDirectMemorySize=" + (directMib << 20) + " ")
        .doesNotContain("may be killed");
  }

  @ParameterizedTest
  @CsvSource({"memory.max, max", "memory/memory.limit_in_bytes, 9223372036854771712"})
  void withoutALimitTheDefaultsApply(String file, String content) throws Exception {
    assertThat(runLimited(file, content, "", "serve")).contains("-XX:MaxHeapSize=" + (256 << 20));
  }

  @Test
  void aPrivilegedPodFindsItsLimitInTheHostsCgroupTree() throws Exception {
    Files.writeString(home.resolve("own-cgroup"), "0::/memory\n");

    assertThat(runLimited("memory/memory.max", "" + (384 << 20), "", "csi"))
        .contains("-XX:MaxHeapSize=" + (128 << 20));
  }

  @Test
  void aBackupWithLittleMemoryLeavesRoomForTheJvm() throws Exception {
    assertThat(runLimited("memory.max", "" + (256 << 20), "", "backup"))
        .contains("-XX:MaxHeapSize=" + (112 << 20) + " ")
        .doesNotContain("AOTCache");
  }

  /** As the command on a swarm's server does. */
  @Test
  void aClassArchiveReplacesTheAotCache() throws Exception {
    assertThat(run("-XX:SharedArchiveFile=absent.jsa @" + home + "/jvm/archived.args", "version"))
        .containsPattern("(?m)^trivet ");
  }

  @Test
  void anExplicitSizeWinsOverTheLimit() throws Exception {
    assertThat(runLimited("memory.max", "" + (1 << 30), "-Xmx300m", "serve"))
        .contains("-XX:MaxHeapSize=" + (300 << 20));
  }

  @Test
  void aLimitThatIsTooLowGetsAWarningAndTheMinimumSizes() throws Exception {
    assertThat(runLimited("memory.max", "" + (100 << 20), "", "serve"))
        .contains("limit is 100 MiB, but serve needs 512 MiB", "-XX:MaxHeapSize=" + (192 << 20));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "backup create --repo",
        "volume export data",
        "snapshot save",
        "blob cp trivet:bucket/key"
      })
  void aCommandRefusesToWriteIntoTheContainer(String command) throws Exception {
    Path file = Path.of("/dev/shm").resolve(home.getFileName());

    assertThat(run("", (command + " " + file + " --endpoints 127.0.0.1:1").split(" ", -1)))
        .contains(file + " is inside the container");
    assertThat(file).doesNotExist();
  }

  /** Prints the JVM's flags, in a mount namespace whose cgroup directory has only one file. */
  private String runLimited(String file, String content, String javaOptions, String command)
      throws IOException, InterruptedException {
    assumeTrue(
        new ProcessBuilder("unshare", "-rm", "true").start().waitFor() == 0,
        "needs mount namespaces");
    Path cgroup = home.resolve("cgroup");
    Files.createDirectories(cgroup.resolve("memory"));
    Files.writeString(cgroup.resolve(file), content + "\n");
    String script = "mount --bind \"$0\" /sys/fs/cgroup && exec \"$@\"";
    if (Files.exists(home.resolve("own-cgroup"))) {
      script = "mount --bind \"$0/../own-cgroup\" /proc/$$/cgroup && " + script;
    }
    return run(
        List.of("unshare", "-rm", "sh", "-c", script, cgroup.toString()),
        javaOptions + " -XX:+PrintCommandLineFlags --dry-run",
        command);
  }

  private String run(String javaOptions, String... arguments)
      throws IOException, InterruptedException {
    return run(List.of(), javaOptions, arguments);
  }

  private String run(List<String> wrapper, String javaOptions, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(wrapper);
    command.add(home.resolve("entrypoint").toString());
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("JDK_JAVA_OPTIONS", javaOptions);
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    process.waitFor();
    return output;
  }
}

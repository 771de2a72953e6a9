package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.edge.ProtobufFuzzTarget;
import dev.trivet.api.gateway.JsonFuzzTarget;
import dev.trivet.api.volumes.SessionFuzzTarget;
import dev.trivet.extents.UploadFuzzTarget;
import dev.trivet.frames.FrameFuzzTarget;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A short seeded Jazzer run of each parser that Trivet has written itself. The properties {@code
 * trivet.fuzz.seconds} and {@code trivet.fuzz.seed} make a longer search, and {@code
 * trivet.fuzz.targets} selects targets by a pattern. A failure shows its input in Base64.
 */
@Tag("long")
final class FuzzIT {
  private static final int RUNS = 10_000;

  /** For each target; 0 for {@link #RUNS} inputs, which are the same on every machine. */
  private static final int SECONDS = Integer.getInteger("trivet.fuzz.seconds", 0);

  private static final Pattern TARGETS =
      Pattern.compile(System.getProperty("trivet.fuzz.targets", ""));
  private static final int SEED = Integer.getInteger("trivet.fuzz.seed", 1);

  /** What the targets use. Jazzer reads every class on its path before it starts. */
  private static final Pattern NEEDED =
      Pattern.compile(
          "/target/|trivet-|jazzer|awssdk|reactive-streams|slf4j|guava|gson|protobuf|grpc-api|grpc-stub|rocksdb|failureaccess");

  static Stream<Arguments> targets() throws IOException {
    return Stream.of(
            Arguments.of(FrameFuzzTarget.class, FrameFuzzTarget.seeds()),
            Arguments.of(UploadFuzzTarget.class, UploadFuzzTarget.seeds()),
            Arguments.of(SessionFuzzTarget.class, SessionFuzzTarget.seeds()),
            Arguments.of(FuzzTargets.Signature.class, FuzzTargets.Signature.seeds()),
            Arguments.of(FuzzTargets.Chunks.class, FuzzTargets.Chunks.seeds()),
            Arguments.of(FuzzTargets.Xml.class, FuzzTargets.Xml.seeds()),
            Arguments.of(FuzzTargets.Policy.class, FuzzTargets.Policy.seeds()),
            Arguments.of(FuzzTargets.Form.class, FuzzTargets.Form.seeds()),
            Arguments.of(FuzzTargets.Target.class, FuzzTargets.Target.seeds()),
            Arguments.of(JsonFuzzTarget.class, JsonFuzzTarget.seeds()),
            Arguments.of(ProtobufFuzzTarget.class, ProtobufFuzzTarget.seeds()))
        .filter(target -> TARGETS.matcher(String.valueOf(target.get()[0])).find());
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("targets")
  void findsNothing(Class<?> target, List<byte[]> seeds, @TempDir Path directory) throws Exception {
    Path corpus = Files.createDirectory(directory.resolve("corpus"));
    for (int i = 0; i < seeds.size(); i++) {
      Files.write(corpus.resolve("seed" + i), seeds.get(i));
    }
    String tested = target.isMemberClass() ? "dev.trivet.api.s3." : target.getPackageName() + ".";
    ProcessBuilder jazzer =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx256m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:+EnableDynamicAgentLoading",
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            classPath(),
            "com.code_intelligence.jazzer.Jazzer",
            "--target_class=" + target.getName(),
            "--instrumentation_includes=" + tested + "**",
            "--custom_hook_includes=" + tested + "**",
            "-seed=" + SEED,
            SECONDS == 0 ? "-runs=" + RUNS : "-max_total_time=" + SECONDS,
            "-max_len=2048",
            // -Xmx is the limit. libFuzzer would check the peak RSS, which Linux passes on from
            // this process to its children.
            "-rss_limit_mb=0",
            corpus.toString());

    String output =
        ChildProcess.run(
            jazzer.directory(directory.toFile()), directory.resolve("output"), 5 + SECONDS / 60);

    assertThat(output).contains("Instrumented " + tested).containsPattern("Done \\d+ runs");
  }

  private static String classPath() {
    return Pattern.compile(File.pathSeparator)
        .splitAsStream(System.getProperty("java.class.path"))
        .filter(NEEDED.asPredicate())
        .collect(Collectors.joining(File.pathSeparator));
  }
}

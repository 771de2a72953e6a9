package dev.trivet.driver.csi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.common.CheckedJvms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Stream;

/** The image's entry point as a process, as in a container of the driver or of its keeper. */
record DriverPod(Process process, Path log) implements AutoCloseable {
  /** Lays out the image's files in a new directory, and runs the entry point from there. */
  static DriverPod start(Path home, String... arguments) throws IOException {
    Path entrypoint = Files.createDirectory(home).resolve("entrypoint");
    Files.copy(
        Path.of("../deploy/image/entrypoint"), entrypoint, StandardCopyOption.COPY_ATTRIBUTES);
    Files.createSymbolicLink(home.resolve("jvm"), Path.of("../deploy/jvm").toRealPath());
    Files.createSymbolicLink(home.resolve("runtime"), Path.of(System.getProperty("java.home")));
    Files.writeString(
        home.resolve("class-path"), "-cp \"" + System.getProperty("java.class.path") + "\"\n");
    Files.copy(home.resolve("class-path"), home.resolve("keeper-class-path"));
    Path log = home.resolve("log");
    ProcessBuilder builder =
        new ProcessBuilder(
            Stream.concat(Stream.of(entrypoint.toString()), Stream.of(arguments)).toList());
    builder
        .environment()
        .put(
            "TRIVET_JVM_OPTIONS",
            "-XX:TieredStopAtLevel=1 " + String.join(" ", CheckedJvms.inheritedFlags()));
    return new DriverPod(
        builder.redirectErrorStream(true).redirectOutput(log.toFile()).start(), log);
  }

  /** Waits until so many drivers have begun to serve in this pod. */
  void awaitStarts(int count) {
    await()
        .untilAsserted(() ->
            assertThat(log)
                .content()
                .containsPattern("(?s)(serving volumes at .*){" + count + "}"));
  }

  List<ProcessHandle> drivers() {
    return process
        .children()
        .filter(child -> child.info().command().orElse("").endsWith("/java"))
        .toList();
  }

  @Override
  public void close() {
    List<ProcessHandle> children = process.children().toList();
    process.destroyForcibly().onExit().join();
    children.forEach(ProcessHandle::destroyForcibly);
  }
}

package dev.trivet.logs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.local.LocalCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** gRPC talks to the JDK's own logger, with a stack for each stream that broke. */
@Tag("slow")
final class JdkLoggerTest {
  /** What a process does that logs as nodes do; slf4j is chosen once in each. */
  public static void main(String[] arguments) {
    LogProvider.choose();
    Logger grpc = Logger.getLogger("io.grpc.netty.Handler");
    for (int stream = 1; stream <= 3; stream++) {
      grpc.log(Level.WARNING, "stream error", new IOException("stream " + stream));
    }
  }

  @Test
  void whatTheJdksLoggerIsToldIsALineOfOursAndNotRepeated() throws Exception {
    List<String> command = new ArrayList<>(LocalCluster.java(List.of()));
    command.add(JdkLoggerTest.class.getName());
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(process.waitFor()).as(said).isZero();
    assertThat(said.lines())
        .singleElement()
        .asString()
        .endsWith("WARN  Handler stream error | java.io.IOException: stream 1");
  }
}

package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.trivet.foreign.ForeignProgram;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The example's {@code floating-address}, with a user's script that only notes its calls. */
@Tag("long")
final class FloatingAddressIT {
  private static final Path SCRIPT = Path.of("../deploy/examples/caddy/floating-address");

  private record Server(Process process, HttpServer proxy) {
    void cutPower() {
      List<ProcessHandle> below = process.descendants().toList();
      process.destroyForcibly();
      below.reversed().forEach(ProcessHandle::destroyForcibly);
      proxy.stop(0);
    }
  }

  private final Path directory;
  private final List<Server> servers = new ArrayList<>();

  FloatingAddressIT(@TempDir Path directory) {
    this.directory = directory;
  }

  @AfterEach
  void stop() {
    servers.forEach(Server::cutPower);
  }

  @Test
  void theAddressLeavesAFailedProxyALostServerAndALostCluster() throws Exception {
    ForeignProgram.CURL.require();
    List<String> flags = List.of("-XX:TieredStopAtLevel=1");
    try (LocalCluster cluster = LocalCluster.at(directory.resolve("node"), 1, flags)) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(1));
      install(
          "trivet",
          LocalCluster.java(flags).stream()
              .map(word -> "'" + word + "'")
              .collect(Collectors.joining(" ", "exec ", " " + LocalCluster.MAIN + " \"$@\"")));
      install("move-address", "echo \"$SERVER $1\" >>calls");

      Server a = start("a", cluster);
      awaitCalls("a down", "a up");
      Server b = start("b", cluster);
      awaitCalls("a down", "a up", "b down");

      a.proxy().stop(0);
      awaitCalls("a down", "a up", "b down", "a down", "b up");

      var _ = start("c", cluster);
      awaitCalls("a down", "a up", "b down", "a down", "b up", "c down");
      b.cutPower();
      awaitCalls("a down", "a up", "b down", "a down", "b up", "c down", "c up");
    }
    awaitCalls("a down", "a up", "b down", "a down", "b up", "c down", "c up", "c down");
  }

  private void install(String name, String script) throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(directory.resolve(name), "#!/bin/sh\n" + script + "\n"),
        PosixFilePermissions.fromString("rwx------"));
  }

  private Server start(String name, LocalCluster cluster) throws IOException {
    // It responds with 404, which counts.
    HttpServer proxy =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    proxy.start();
    ProcessBuilder builder =
        new ProcessBuilder(SCRIPT.toAbsolutePath().toString(), "./move-address")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(name + ".log").toFile());
    builder.environment().put("SERVER", name);
    builder.environment().put("PATH", directory + ":" + System.getenv("PATH"));
    builder.environment().put("PROXY_URL", "http://127.0.0.1:" + proxy.getAddress().getPort());
    builder.environment().put("TRIVET_ENDPOINTS", String.join(",", cluster.endpoints()));
    servers.add(new Server(builder.start(), proxy));
    return servers.getLast();
  }

  private void awaitCalls(String... expected) {
    Path calls = directory.resolve("calls");
    await().until(() -> Files.exists(calls) && Files.readAllLines(calls).size() >= expected.length);
    assertThat(calls).hasContent(String.join("\n", expected));
  }
}

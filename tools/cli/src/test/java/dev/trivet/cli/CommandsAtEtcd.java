package dev.trivet.cli;

import dev.trivet.client.EtcdProcess;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Base class for tests of commands against etcd. Output is retained until the next test starts. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class CommandsAtEtcd {
  EtcdProcess etcd;
  final StringWriter out = new StringWriter();
  final StringWriter err = new StringWriter();

  @BeforeAll
  void start(@TempDir Path folder) {
    etcd = EtcdProcess.start(folder);
  }

  @BeforeEach
  void forget() {
    out.getBuffer().setLength(0);
    err.getBuffer().setLength(0);
  }

  @AfterAll
  void stop() {
    if (etcd != null) {
      etcd.close();
    }
  }

  /** The command line as it is, without an endpoint. */
  final CommandLine commandLine(String... arguments) {
    return Cli.commandLineFor(arguments).setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
  }

  /** Runs a command at the etcd; returns its exit code. */
  final int run(String... arguments) {
    List<String> all = new ArrayList<>(Arrays.asList(arguments));
    int end = all.contains("--") ? all.indexOf("--") : all.size();
    all.addAll(end, List.of("--endpoints", etcd.endpoint()));
    return commandLine(arguments).execute(all.toArray(String[]::new));
  }
}

package dev.trivet.chaos.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs commands of Trivet, and reads the memory and CPU time of processes. */
public final class Processes {
  private static final Pattern HISTOGRAM_TOTAL = Pattern.compile("Total\\s+\\d+\\s+(\\d+)");
  private static final double MIB = 1 << 20;

  private Processes() {}

  /**
   * Runs a command of {@code trivet} with the launcher's memory limits, and fails unless it
   * succeeds.
   *
   * @return its peak resident memory in MiB
   */
  public static double trivet(NodeProcess node, List<String> jvmFlags, List<String> arguments)
      throws IOException, InterruptedException {
    List<String> flags =
        new ArrayList<>(
            List.of("-XX:TieredStopAtLevel=4", "-Djava.io.tmpdir=" + node.directory().getParent()));
    flags.addAll(jvmFlags);
    List<String> command = new ArrayList<>(LocalCluster.java(flags));
    command.replaceAll(word ->
        word.replaceFirst("/node\\.args$", "/cli.args")
            .replaceFirst("/trivet\\.aot$", "/commands.aot"));
    command.add(LocalCluster.MAIN);
    command.addAll(arguments);
    Path log = node.logFile().resolveSibling(arguments.getFirst() + "-command.log");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
    builder.environment().put("TRIVET_ENDPOINTS", node.endpoint());
    Process process = builder.start();
    try {
      double peak = 0;
      while (!process.waitFor(20, TimeUnit.MILLISECONDS)) {
        try {
          peak = Math.max(peak, statusMebibytes(process.pid(), "VmHWM"));
        } catch (IOException _) {
          // It has just exited.
        }
      }
      if (process.exitValue() != 0) {
        throw new IOException(
            arguments + " exited with " + process.exitValue() + ": " + Files.readString(log));
      }
      return peak;
    } finally {
      process.destroyForcibly();
    }
  }

  /** The heap that a full collection leaves. */
  public static double liveHeapMebibytes(long pid) throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    return number(
            HISTOGRAM_TOTAL, output(jcmd.toString(), Long.toString(pid), "GC.class_histogram"))
        / MIB;
  }

  /** A size in /proc/PID/status. */
  public static double statusMebibytes(long pid, String field) throws IOException {
    return number(
            Pattern.compile(field + ":\\s+(\\d+) kB"),
            Files.readString(Path.of("/proc/" + pid + "/status")))
        / 1024;
  }

  public static double cpuSeconds(long pid) {
    return ProcessHandle.of(pid)
            .flatMap(process -> process.info().totalCpuDuration())
            .orElseThrow()
            .toMillis()
        / 1e3;
  }

  /** The first group of the first match. */
  public static double number(Pattern pattern, String text) throws IOException {
    Matcher matcher = pattern.matcher(text);
    if (!matcher.find()) {
      throw new IOException("no match for " + pattern + " in: " + text);
    }
    return Double.parseDouble(matcher.group(1));
  }

  public static String output(String... command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(String.join(" ", command) + " failed: " + output);
    }
    return output;
  }
}

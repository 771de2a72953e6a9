package dev.trivet.bench;

import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/**
 * CPU time and memory of processes at one moment, from proc(5).
 *
 * @param cpuMicros user and system time since each process began, summed
 * @param residentBytes VmRSS, summed
 */
public record ProcessUsage(long cpuMicros, long residentBytes) {

  private static final Pattern BLANKS = Pattern.compile("\\s+");

  /** The total of these processes; INVALID_ARGUMENT if one does not exist. */
  public static ProcessUsage of(List<Long> pids) {
    long cpu = 0;
    long resident = 0;
    for (long pid : pids) {

      try {
        Duration used =
            ProcessHandle.of(pid)
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow(() -> new IOException("it has ended"));
        cpu += used.toNanos() / 1000;
        resident +=
            residentBytes(Files.readAllLines(Path.of("/proc", Long.toString(pid), "status")));
      } catch (IOException e) {
        throw ErrorCode.INVALID_ARGUMENT.exception("cannot read process " + pid, e);
      }
    }
    return new ProcessUsage(cpu, resident);
  }

  private static long residentBytes(List<String> status) {
    for (String line : status) {
      if (line.startsWith("VmRSS:")) {
        return Long.parseLong(BLANKS.split(line, -1)[1]) * 1024;
      }
    }
    return 0;
  }
}

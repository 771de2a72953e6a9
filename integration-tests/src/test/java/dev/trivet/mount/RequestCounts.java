package dev.trivet.mount;

import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.resume.RequestObserver;
import java.util.Arrays;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;

/** Records the kernel's requests to any number of mounts. Thread-safe. */
final class RequestCounts implements RequestObserver {
  private record Seen(int opcode, long nanos) {}

  private final Queue<Seen> seen = new ConcurrentLinkedQueue<>();

  @Override
  public void begin(Request request) {
    seen.add(new Seen(request.opcode(), System.nanoTime()));
  }

  void clear() {
    seen.clear();
  }

  long of(int... opcodes) {
    return seen.stream()
        .filter(each -> Arrays.stream(opcodes).anyMatch(opcode -> opcode == each.opcode()))
        .count();
  }

  /** The number of requests with each opcode, from a time of {@link System#nanoTime} on. */
  Map<Integer, Long> since(long nanos) {
    return seen.stream()
        .filter(each -> each.nanos() - nanos >= 0)
        .collect(Collectors.groupingBy(Seen::opcode, TreeMap::new, Collectors.counting()));
  }
}

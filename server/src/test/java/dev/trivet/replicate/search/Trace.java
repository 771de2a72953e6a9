package dev.trivet.replicate.search;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** The messages and the faults of one seed, in order. Thread-safe. */
final class Trace {
  private final long beganNanos = System.nanoTime();
  private final Queue<Line> lines = new ConcurrentLinkedQueue<>();

  private record Line(long nanos, String text, @Nullable Object message) {}

  void add(String text) {
    lines.add(new Line(System.nanoTime(), text, null));
  }

  void add(String direction, Object message) {
    lines.add(new Line(System.nanoTime(), direction, message));
  }

  void write(Path file) throws IOException {
    List<String> written = new ArrayList<>();
    for (Line line : lines) {
      String message = line.message == null ? "" : Messages.describe(line.message);
      if (line.message == null || !message.isEmpty()) {
        written.add("%9.3f %s %s".formatted((line.nanos - beganNanos) / 1e9, line.text, message));
      }
    }
    Files.write(file, written);
  }
}

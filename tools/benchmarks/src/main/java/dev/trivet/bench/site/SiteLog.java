package dev.trivet.bench.site;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** A log to which all replicas append lines of 100 bytes. Thread-safe. */
final class SiteLog {
  private static final String TEXT = "GET /" + "x".repeat(94);
  private static final byte[] LINE = (TEXT + "\n").getBytes(ISO_8859_1);

  private final List<Path> paths;
  private final AtomicLong lines = new AtomicLong();

  private SiteLog(List<Path> paths) {
    this.paths = paths;
  }

  static SiteLog create(List<Path> replicas) throws IOException {
    Path name = Files.createTempFile(replicas.getFirst(), "", ".log").getFileName();
    return new SiteLog(replicas.stream().map(root -> root.resolve(name)).toList());
  }

  OutputStream open(int replica) throws IOException {
    return new FileOutputStream(paths.get(replica).toFile(), true);
  }

  /** Writes a line to a stream from {@link #open}. */
  void append(OutputStream stream) throws IOException {
    stream.write(LINE);
    lines.incrementAndGet();
  }

  /** Opens the log for one line, as PHP's {@code error_log} does. */
  void appendAndClose(int replica) throws IOException {
    try (OutputStream stream = open(replica)) {
      append(stream);
    }
  }

  /** By how many intact lines the log differs from what was written. All streams must be closed. */
  long wrongLines() throws IOException {
    try (Stream<String> found = Files.lines(paths.getFirst(), ISO_8859_1)) {
      return Math.abs(lines.get() - found.filter(TEXT::equals).count());
    }
  }
}

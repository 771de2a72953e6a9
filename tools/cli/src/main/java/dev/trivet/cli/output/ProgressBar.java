package dev.trivet.cli.output;

import dev.trivet.backup.repository.Progress;
import dev.trivet.client.BlobSource;
import dev.trivet.client.ByteSize;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Shows a transfer on standard error: notes always, and a bar if that is a terminal. Thread-safe.
 */
public final class ProgressBar implements Progress, AutoCloseable {
  private static final String CLEAR_LINE = "\r\033[K";
  private static final long REDRAW_NANOS = 200_000_000;
  private static final int WIDTH = 24;

  /** Null if nothing is shown. */
  private final @Nullable PrintStream terminal;

  private final Output output;
  private final long startNanos = System.nanoTime();
  private long drawnNanos = startNanos;
  private long totalBytes;
  private long doneBytes;

  public ProgressBar(Output output) {
    this.output = output;
    this.terminal = isStandardErrorTerminal() ? System.err : null;
  }

  /** {@code System.console()} reports on standard input and output only. */
  private static boolean isStandardErrorTerminal() {
    try {
      String device = Files.readSymbolicLink(Path.of("/proc/self/fd/2")).toString();
      return device.matches("/dev/(pts/|tty).*") && !"dumb".equals(System.getenv("TERM"));
    } catch (IOException _) {
      return false;
    }
  }

  public boolean isShown() {
    return terminal != null;
  }

  @Override
  public synchronized void expect(long bytes) {
    totalBytes += bytes;
  }

  @Override
  public synchronized void advance(long bytes) {
    doneBytes += bytes;
    long now = System.nanoTime();
    if (terminal != null && now - drawnNanos >= REDRAW_NANOS) {
      drawnNanos = now;
      terminal.print(CLEAR_LINE + line(doneBytes, totalBytes, (now - startNanos) / 1e9));
      terminal.flush();
    }
  }

  @Override
  public void note(String text) {
    print(() -> output.hint(text));
  }

  /** Prints other text without mixing it with the bar. */
  public synchronized void print(Runnable text) {
    close();
    text.run();
  }

  /**
   * The bar's text.
   *
   * @param total 0 if unknown
   */
  private static String line(long done, long total, double seconds) {
    long rate = Math.round(done / seconds);
    if (total <= 0) {
      return "%s  %s/s".formatted(ByteSize.format(done), ByteSize.format(rate));
    }
    double share = Math.min(1, (double) done / total);
    int filled = (int) (share * WIDTH);
    long left = rate > 0 ? Math.ceilDiv(Math.max(0, total - done), rate) : 0;
    // The first bytes say little about the rate.
    String estimate =
        done < 1 << 20 ? "" : String.format(Locale.ROOT, "  %d:%02d left", left / 60, left % 60);
    return String.format(
        Locale.ROOT,
        "[%s%s] %3d%%  %s of %s  %s/s%s",
        "#".repeat(filled),
        "-".repeat(WIDTH - filled),
        (int) (share * 100),
        ByteSize.format(done),
        ByteSize.format(total),
        ByteSize.format(rate),
        estimate);
  }

  /** A source whose bytes are counted once, however often it is retried. */
  public BlobSource counting(BlobSource source) {
    AtomicLong counted = new AtomicLong();
    return () -> {
      advance(-counted.getAndSet(0));
      return new FilterInputStream(source.open()) {
        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
          int count = in.read(bytes, offset, length);
          counted.addAndGet(Math.max(0, count));
          advance(Math.max(0, count));
          return count;
        }
      };
    };
  }

  public OutputStream counting(OutputStream target) {
    return terminal == null
        ? target
        : new FilterOutputStream(target) {
          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
            advance(length);
          }
        };
  }

  /** Erases the bar. */
  @Override
  public synchronized void close() {
    if (terminal != null) {
      terminal.print(CLEAR_LINE);
      terminal.flush();
    }
  }
}

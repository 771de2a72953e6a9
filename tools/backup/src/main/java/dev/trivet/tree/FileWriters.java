package dev.trivet.tree;

import static java.util.Objects.requireNonNull;

import dev.trivet.localio.FileErrors;
import dev.trivet.parallel.Workers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Writes small files on several threads, while the copy's own thread reads the next ones. It is
 * also the listener for those threads: their reports reach the real one on the copy's thread, with
 * its next call.
 */
final class FileWriters implements CopyListener {
  /** A larger file is written while it is read. */
  static final int MAX_FILE_BYTES = 256 << 10;

  /** More than two cores can use, because on a network disk each file waits for its sync. */
  private static final int THREADS = 4;

  /** A thread gets up to this many files at once, which saves most of the handovers. */
  private static final int GROUP_FILES = 32;

  /** Writes one file. */
  interface Task {
    void run() throws IOException;
  }

  private final CopyListener listener;
  private final Queue<Runnable> reports = new ConcurrentLinkedQueue<>();
  private final List<Runnable> group = new ArrayList<>();
  private long groupBytes;
  private @Nullable Workers workers;

  FileWriters(CopyListener listener) {
    this.listener = listener;
  }

  @Override
  public void failed(String path, String reason) {
    reports.add(() -> listener.failed(path, reason));
  }

  @Override
  public void failedLate(String path, String reason) {
    reports.add(() -> listener.failedLate(path, reason));
  }

  @Override
  public void warn(String warning, String path) {
    reports.add(() -> listener.warn(warning, path));
  }

  /** The file fails alone, unless its error would hit all. A later call then throws that. */
  void submit(String path, long bytes, Task task) throws IOException {
    group.add(() -> run(path, task));
    groupBytes += bytes;
    if (group.size() == GROUP_FILES || groupBytes >= MAX_FILE_BYTES) {
      startGroup();
    }
  }

  private void run(String path, Task task) {
    try {
      task.run();
    } catch (IOException e) {
      if (FileErrors.hitsAllFiles(e)) {
        throw new UncheckedIOException(e);
      }
      failedLate(path, FileErrors.reason(e));
    }
  }

  private void startGroup() throws IOException {
    List<Runnable> tasks = List.copyOf(group);
    group.clear();
    groupBytes = 0;
    if (workers == null) {
      workers = new Workers(THREADS);
    }
    try {
      workers.submit(() -> tasks.forEach(Runnable::run));
    } catch (UncheckedIOException e) {
      throw requireNonNull(e.getCause());
    }
  }

  /** Passes on what has been reported so far. */
  void report() {
    for (Runnable each = reports.poll(); each != null; each = reports.poll()) {
      each.run();
    }
  }

  /** Waits until all files so far are written. */
  void await() throws IOException {
    try {
      if (!group.isEmpty()) {
        startGroup();
      }
    } finally {
      awaitWorkers();
    }
  }

  private void awaitWorkers() throws IOException {
    try (Workers _ = workers) {
      workers = null;
    } catch (UncheckedIOException e) {
      throw requireNonNull(e.getCause());
    } finally {
      report();
    }
  }
}

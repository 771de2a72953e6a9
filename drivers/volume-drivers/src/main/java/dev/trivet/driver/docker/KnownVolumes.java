package dev.trivet.driver.docker;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The names of the volumes that this driver has seen in the cluster, kept in a file with one name
 * per line. The file is replaced atomically and in the background, so a slow or full disk does not
 * fail a request. Thread-safe.
 */
final class KnownVolumes implements AutoCloseable {
  static final int MAX_NAMES = 65_536;

  private static final int MAX_FILE_BYTES = MAX_NAMES * 256;
  private static final Logger LOG = LoggerFactory.getLogger(KnownVolumes.class);

  private final Path file;

  /** At most one write is queued. */
  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().name("trivet-known-volumes").factory());

  // Guarded by this object's lock.
  private final SortedSet<String> names = new TreeSet<>();
  private boolean isDirty;
  private boolean isWriteQueued;
  private boolean isClosed;
  private boolean isLimitReported;

  /** Used by the writer only. */
  private boolean isFailureReported;

  private KnownVolumes(Path file, List<String> saved) {
    this.file = file;
    names.addAll(saved);
  }

  /** Reads the file. A missing or damaged file does not keep the driver from starting. */
  static KnownVolumes load(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      String text = new String(in.readNBytes(MAX_FILE_BYTES), US_ASCII);
      return new KnownVolumes(
          file, text.lines().filter(DriverCore::isVolumeName).limit(MAX_NAMES).toList());
    } catch (NoSuchFileException _) {
      return new KnownVolumes(file, List.of());
    } catch (IOException e) {
      LOG.warn("cannot read the known volume names from {}: {}", file, e.toString());
      return new KnownVolumes(file, List.of());
    }
  }

  synchronized boolean contains(String name) {
    return names.contains(name);
  }

  /** All names, sorted. */
  synchronized List<String> names() {
    return List.copyOf(names);
  }

  synchronized void add(String name) {
    if (!names.contains(name) && DriverCore.isVolumeName(name)) {
      if (names.size() < MAX_NAMES) {
        names.add(name);
        isDirty = true;
      } else if (!isLimitReported) {
        isLimitReported = true;
        LOG.warn("the driver remembers at most {} volume names; {} is left out", MAX_NAMES, name);
      }
    }
    // Also retries a write that failed.
    queueWrite();
  }

  synchronized void remove(String name) {
    isDirty |= names.remove(name);
    queueWrite();
  }

  private synchronized void queueWrite() {
    if (isDirty && !isWriteQueued && !isClosed) {
      isWriteQueued = true;
      writer.execute(this::write);
    }
  }

  private void write() {
    List<String> snapshot;
    synchronized (this) {
      snapshot = names();
      isDirty = false;
      isWriteQueued = false;
    }
    try {
      Path directory = Files.createDirectories(file.resolveSibling(".").normalize());
      Path next = Files.write(file.resolveSibling(file.getFileName() + ".new"), snapshot, US_ASCII);
      sync(next);
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
      sync(directory);
      isFailureReported = false;
    } catch (IOException e) {
      synchronized (this) {
        isDirty = true;
      }
      if (!isFailureReported) {
        isFailureReported = true;
        LOG.warn("cannot save the known volume names to {}: {}", file, e.toString());
      }
    }
  }

  private static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /** Waits for the last write. */
  @Override
  public void close() {
    synchronized (this) {
      queueWrite();
      isClosed = true;
    }
    writer.close();
  }
}

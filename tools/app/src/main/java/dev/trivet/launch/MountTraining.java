package dev.trivet.launch;

import dev.trivet.client.TrivetClient;
import dev.trivet.mount.VolumeMount;
import dev.trivet.mount.kernel.SimulatedKernel;
import dev.trivet.mount.kernel.SimulatedKernel.Handle;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A database's load on a mount's file system, for the AOT training run: uploads, cold reads and
 * small fsyncs. Nothing is mounted, because an image build has no /dev/fuse.
 */
final class MountTraining {
  private static final int PAGE_BYTES = 8192;
  private static final int TRANSFER_BYTES = 128 << 10;

  /** More than one upload. */
  private static final int FILE_BYTES = 9 << 20;

  private static final int COMMITS_PER_COPY = 200;
  private static final int COMMITS_PER_SMALL_FILE = 10;
  private static final int READS_PER_COMMIT = 3;

  private final SimulatedKernel kernel;

  private MountTraining(SimulatedKernel kernel) {
    this.kernel = kernel;
  }

  /**
   * Uses an empty, exclusive volume, and leaves the files "table" and "log" in it. Each kind of
   * request is made at least once. Call it on a platform thread, as the kernel's requests are.
   *
   * @return the number of commits, each of which has appended a page to "log"
   */
  static long run(TrivetClient client, String volume, Duration duration) throws IOException {
    return VolumeMount.simulate(
        client, volume, kernel -> new MountTraining(kernel).runDatabase(duration));
  }

  private long runDatabase(Duration duration) throws IOException {
    long began = System.nanoTime();
    Handle table = kernel.create("table");
    Handle log = kernel.create("log");
    long commits = 0;
    do {
      if (commits % COMMITS_PER_COPY == 0) {
        rewrite(table);
      }
      if (commits % COMMITS_PER_SMALL_FILE == 0) {
        useSmallFile();
      }
      for (int i = 0; i < READS_PER_COMMIT; i++) {
        kernel.read(table, anyPage(), PAGE_BYTES);
      }
      writePage(log, commits++ * PAGE_BYTES);
      writePage(table, anyPage());
    } while (System.nanoTime() - began < duration.toNanos());
    kernel.release(table);
    kernel.release(log);
    return commits;
  }

  private void rewrite(Handle file) throws IOException {
    for (long at = 0; at < FILE_BYTES; at += TRANSFER_BYTES) {
      kernel.write(file, at, TRANSFER_BYTES);
    }
    kernel.sync(file);
    for (long at = 0; at < FILE_BYTES; at += TRANSFER_BYTES) {
      kernel.read(file, at, TRANSFER_BYTES);
    }
  }

  private void useSmallFile() throws IOException {
    Handle file = kernel.create("small");
    writePage(file, 0);
    kernel.stat(file);
    kernel.release(file);
    kernel.list();
    kernel.unlink("small");
  }

  private void writePage(Handle file, long offset) throws IOException {
    kernel.write(file, offset, PAGE_BYTES);
    kernel.sync(file);
  }

  private static long anyPage() {
    return ThreadLocalRandom.current().nextLong(FILE_BYTES / PAGE_BYTES) * PAGE_BYTES;
  }
}

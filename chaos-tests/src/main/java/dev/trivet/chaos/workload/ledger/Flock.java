package dev.trivet.chaos.workload.ledger;

import dev.trivet.common.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;

/** An exclusive lock of flock(2), which Java's own file locks do not use. */
final class Flock implements AutoCloseable {
  private static final int O_RDONLY = 0;
  private static final int LOCK_EX = 2;

  private final int descriptor;

  private Flock(int descriptor) {
    this.descriptor = descriptor;
  }

  /** Waits for the lock of an existing file. */
  static Flock take(Path file) throws IOException {
    Flock lock;
    try (Arena arena = Arena.ofConfined()) {
      lock = new Flock(Libc.call("open", arena.allocateFrom(file.toString()).address(), O_RDONLY));
    }
    if (lock.descriptor < 0) {
      throw new IOException("cannot open " + file);
    }
    if (Libc.call("flock", lock.descriptor, LOCK_EX) != 0) {
      lock.close();
      throw new IOException("cannot lock " + file);
    }
    return lock;
  }

  @Override
  public void close() {
    var _ = Libc.call("close", descriptor);
  }
}

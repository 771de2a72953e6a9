package dev.trivet.mount.kernel;

import dev.trivet.common.Libc;
import dev.trivet.errors.Errno;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.atomic.AtomicBoolean;

/** An open file descriptor. It must not be closed while another thread uses it. */
public final class Descriptor implements AutoCloseable {
  private static final int O_RDWR = 2;
  private static final int O_CLOEXEC = 0x80000;
  private static final int F_DUPFD_CLOEXEC = 1030;
  private static final long FUSE_DEV_IOC_CLONE = 0x8004e500L;

  private final int number;
  private final AtomicBoolean isClosed = new AtomicBoolean();

  Descriptor(int number) {
    this.number = number;
  }

  static Descriptor openFuseDevice() throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      int opened =
          DeviceCalls.open(
              arena.allocate(Libc.CALL_STATE), arena.allocateFrom("/dev/fuse"), O_RDWR | O_CLOEXEC);
      return new Descriptor(Libc.require(opened, "open /dev/fuse"));
    }
  }

  int number() {
    return number;
  }

  /** A second descriptor of the same open file. */
  public Descriptor duplicate() throws IOException {
    return new Descriptor(Libc.require(Libc.call("fcntl", number, F_DUPFD_CLOEXEC, 0), "dup"));
  }

  /**
   * Another channel of this FUSE connection. A response must go to the channel from which its
   * request was read. When a channel is closed, the kernel fails its pending requests with
   * ECONNABORTED; the connection ends with its last channel.
   */
  Descriptor cloneFuseChannel() throws IOException {
    Descriptor clone = openFuseDevice();
    try (Arena arena = Arena.ofConfined()) {
      long original = arena.allocateFrom(ValueLayout.JAVA_INT, number).address();
      int result = Libc.call("ioctl", clone.number, FUSE_DEV_IOC_CLONE, original);
      if (result == -Errno.ENOSYS) {
        // QEMU's user-mode emulation lacks this call. With one channel, the pending requests
        // of a process that dies fail only when the connection ends.
        clone.close();
        return duplicate();
      }
      var _ = Libc.require(result, "clone /dev/fuse");
      return clone;
    } catch (IOException e) {
      clone.close();
      throw e;
    }
  }

  @Override
  public void close() {
    if (!isClosed.getAndSet(true)) {
      try (Arena arena = Arena.ofConfined()) {
        var _ = DeviceCalls.close(arena.allocate(Libc.CALL_STATE), number);
      }
    }
  }
}

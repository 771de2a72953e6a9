package dev.trivet.bench.mount;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.trivet.bench.Rate;
import dev.trivet.bench.Stopwatch;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The rows that use one large file of incompressible data. */
final class LargeFile {
  private static final int MIB = 1 << 20;
  private static final int PAGE_BYTES = 8192;
  private static final int POOL_BYTES = 16 * MIB;
  private static final int SYNC_MEBIBYTES = 32;

  private final Stopwatch stopwatch;
  private final Path file;
  private final SplittableRandom random = new SplittableRandom();
  private long mebibytes;
  private @Nullable ByteBuffer randomBytes;

  LargeFile(Path file, Stopwatch stopwatch) {
    this.stopwatch = stopwatch;
    this.file = file;
  }

  /** Appends up to this size and syncs. */
  Rate grow(long toMebibytes) throws IOException, InterruptedException {
    ByteBuffer pool = randomPool();
    return stopwatch.of(
        toMebibytes - mebibytes,
        () -> {
          try (FileChannel channel = FileChannel.open(file, CREATE, WRITE)) {
            for (; mebibytes < toMebibytes; mebibytes++) {
              write(channel, pool.slice(random.nextInt(POOL_BYTES), MIB), mebibytes * MIB);
            }
            channel.force(true);
          }
        });
  }

  Rate readAll() throws IOException, InterruptedException {
    ByteBuffer buffer = ByteBuffer.allocateDirect(MIB);
    return stopwatch.of(
        mebibytes,
        () -> {
          try (FileChannel channel = FileChannel.open(file)) {
            for (long at = 0; at < mebibytes; at++) {
              read(channel, buffer.clear(), at * MIB);
            }
          }
        });
  }

  /** Reads each page at most once, so that none is cached. */
  Rate readPages(Duration duration) throws IOException, InterruptedException {
    ByteBuffer page = ByteBuffer.allocateDirect(PAGE_BYTES);
    // A stride without a common divisor visits every page before it repeats one.
    long stride = (long) (pages() * 0.618);
    while (!BigInteger.valueOf(stride).gcd(BigInteger.valueOf(pages())).equals(BigInteger.ONE)) {
      stride++;
    }
    long step = stride;
    try (FileChannel channel = FileChannel.open(file)) {
      return stopwatch.during(
          duration,
          1,
          pages(),
          (_, number) -> read(channel, page.clear(), number * step % pages() * PAGE_BYTES));
    }
  }

  Rate overwritePages(Duration duration) throws IOException, InterruptedException {
    byte[] page = new byte[PAGE_BYTES];
    try (FileChannel channel = FileChannel.open(file, WRITE)) {
      return stopwatch.during(
          duration,
          1,
          (_, _) -> {
            random.nextBytes(page);
            write(channel, ByteBuffer.wrap(page), random.nextLong(pages()) * PAGE_BYTES);
            channel.force(false);
          });
    }
  }

  /**
   * Overwrites random pages in ascending order and syncs after each 32 MiB, as a database's
   * checkpoints do.
   */
  Rate checkpoint(Duration duration) throws IOException, InterruptedException {
    ByteBuffer pool = randomPool();
    int count = (int) Math.min(SYNC_MEBIBYTES * MIB / PAGE_BYTES, pages() / 2);
    try (FileChannel channel = FileChannel.open(file, WRITE)) {
      return stopwatch
          .during(
              duration,
              1,
              (_, _) -> {
                for (long page :
                    random.longs(0, pages()).distinct().limit(count).sorted().toArray()) {
                  write(
                      channel,
                      pool.slice(random.nextInt(POOL_BYTES), PAGE_BYTES),
                      page * PAGE_BYTES);
                }
                channel.force(true);
              })
          .times(count);
    }
  }

  /** Writes, syncs and removes another file of this size, again and again. */
  Rate copy(Duration duration, long sizeMebibytes) throws IOException, InterruptedException {
    ByteBuffer pool = randomPool();
    Path copy = file.resolveSibling("copy");
    return stopwatch
        .during(
            duration,
            1,
            (_, _) -> {
              try (FileChannel channel = FileChannel.open(copy, CREATE, WRITE)) {
                for (long at = 0; at < sizeMebibytes; at++) {
                  write(channel, pool.slice(random.nextInt(POOL_BYTES), MIB), at * MIB);
                }
                channel.force(true);
              } finally {
                Files.deleteIfExists(copy);
              }
            })
        .times(sizeMebibytes);
  }

  private ByteBuffer randomPool() {
    if (randomBytes == null) {
      randomBytes = ByteBuffer.allocateDirect(POOL_BYTES + MIB);
      while (randomBytes.hasRemaining()) {
        randomBytes.putLong(random.nextLong());
      }
    }
    return randomBytes;
  }

  private long pages() {
    return mebibytes * (MIB / PAGE_BYTES);
  }

  static void write(FileChannel channel, ByteBuffer bytes, long offset) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes, offset + bytes.position());
    }
  }

  private void read(FileChannel channel, ByteBuffer into, long offset) throws IOException {
    while (into.hasRemaining()) {
      if (channel.read(into, offset + into.position()) < 0) {
        throw new IOException(file + " ends at " + channel.size() + ", before what was written");
      }
    }
  }
}

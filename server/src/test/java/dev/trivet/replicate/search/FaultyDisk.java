package dev.trivet.replicate.search;

import dev.trivet.failing.ForwardingChannel;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;

/**
 * The directory of one run of a node. After a crash nothing in it changes any more. A power cut
 * also undoes some of the last writes to each file since its fsync, but no change of a directory.
 * Thread-safe.
 */
final class FaultyDisk {
  /** What tells files of the same kind apart. */
  private static final Pattern NUMBERS = Pattern.compile("[0-9a-f-]{36}|[0-9][0-9.T:_-]*");

  private final Path directory;
  private final Runnable onCrash;

  // Guarded by this object's monitor.
  private final Map<Object, Unsynced> unsynced = new HashMap<>();
  private boolean isGone;

  interface Call<T> {
    T run() throws IOException;
  }

  /** How to undo a write. */
  private record Undo(long position, ByteBuffer bytes, long size) {}

  /** The open file keeps its identity through a rename. */
  private record Unsynced(RandomAccessFile file, List<Undo> writes) {}

  /**
   * @param onCrash cuts the node off, before any of its threads can see a failed call
   */
  FaultyDisk(Path directory, Runnable onCrash) {
    this.directory = directory;
    this.onCrash = onCrash;
  }

  Path directory() {
    return directory;
  }

  <T> T call(String name, Path file, Call<T> call) throws IOException {
    String place = name + " " + NUMBERS.matcher(String.valueOf(file.getFileName())).replaceAll("N");
    Traps.Crash crash =
        Interceptions.TRAPS.atFileCall(place, String.valueOf(directory.getFileName()));
    synchronized (this) {
      if (crash != null && !crash.isAfterCall()) {
        crash(crash.isPowerCut());
      }
      requirePresent();
      T result = call.run();
      if (crash != null) {
        crash(crash.isPowerCut());
      }
      requirePresent();
      return result;
    }
  }

  private void requirePresent() throws IOException {
    if (isGone) {
      throw new IOException("the node has crashed");
    }
  }

  synchronized void crash(boolean isPowerCut) throws IOException {
    if (isGone) {
      return;
    }
    isGone = true;
    onCrash.run();
    for (Unsynced each : unsynced.values()) {
      try (RandomAccessFile file = each.file) {
        int kept =
            isPowerCut
                ? ThreadLocalRandom.current().nextInt(each.writes.size())
                : each.writes.size();
        for (Undo undo : each.writes.subList(kept, each.writes.size()).reversed()) {
          file.seek(undo.position);
          file.getChannel().write(undo.bytes);
          file.setLength(undo.size);
        }
      }
    }
    unsynced.clear();
  }

  FileChannel open(Path file, OpenOption... options) throws IOException {
    return call("open", file, () -> new TrackedFile(file, FileChannel.open(file, options)));
  }

  private final class TrackedFile extends ForwardingChannel {
    private final Path file;
    private final Object identity;

    TrackedFile(Path file, FileChannel real) throws IOException {
      super(real);
      this.file = file;
      this.identity = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    @Override
    public int write(ByteBuffer bytes) throws IOException {
      return call(
          "write",
          file,
          () -> {
            remember(real.position(), bytes.remaining());
            return real.write(bytes);
          });
    }

    @Override
    public int write(ByteBuffer bytes, long position) throws IOException {
      return call(
          "pwrite",
          file,
          () -> {
            remember(position, bytes.remaining());
            return real.write(bytes, position);
          });
    }

    private void remember(long position, int length) throws IOException {
      Unsynced known = unsynced.get(identity);
      if (known == null) {
        known = new Unsynced(new RandomAccessFile(file.toFile(), "rw"), new ArrayList<>());
        unsynced.put(identity, known);
      }
      long size = known.file.length();
      byte[] old = new byte[Math.clamp(size - position, 0, length)];
      known.file.seek(position);
      known.file.readFully(old);
      known.writes.add(new Undo(position, ByteBuffer.wrap(old), size));
    }

    /** Skips the real sync, because only this class loses writes. */
    @Override
    public void force(boolean withMetadata) throws IOException {
      var _ = call("fsync", file, this::forget);
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
      return call(
          "truncate",
          file,
          () -> {
            real.truncate(size);
            return forget();
          });
    }

    private FileChannel forget() throws IOException {
      Unsynced known = unsynced.remove(identity);
      if (known != null) {
        known.file.close();
      }
      return this;
    }

    @Override
    public long write(ByteBuffer[] parts, int offset, int length) {
      throw new IllegalStateException("the search does not model gathering writes");
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) {
      throw new IllegalStateException("the search does not model transfers");
    }
  }
}

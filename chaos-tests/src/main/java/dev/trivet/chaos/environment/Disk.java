package dev.trivet.chaos.environment;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A disk that holds only one node's directory. {@code faults/disk} creates it and cuts its power.
 */
public final class Disk {
  /** Half an hour of blobs takes 2 GB; what is not used takes no room outside. */
  private static final String SIZE = "8G";

  private static final int PIECE = 1 << 20;

  /** This many bytes are filled by writing instead of by reserving them. */
  private static final long LAST = 64L * PIECE;

  private final Path program;
  private final Path directory;

  /**
   * @param program {@code faults/disk}
   * @param directory the node's directory
   */
  public Disk(Path program, Path directory) {
    this.program = program;
    this.directory = directory;
  }

  void make() throws IOException {
    make(SIZE);
  }

  /** Creates and mounts it, with a size such as 768M. */
  public void make(String size) throws IOException {
    var _ = Programs.run(program.toString(), "make", directory.toString(), size);
  }

  public void remove() throws IOException {
    var _ = Programs.run(program.toString(), "remove", directory.toString());
  }

  /** Drops what was not synced; every call fails with EIO from then on. */
  public void cut() throws IOException {
    var _ = Programs.run(program.toString(), "cut", directory.toString());
  }

  /** Mounts it again, once it is no longer in use. */
  public void back() throws IOException {
    var _ = Programs.run(program.toString(), "back", directory.toString());
  }

  /** Whether calls fail because the disk was cut. */
  public boolean isGone() {
    try (var entries = Files.list(directory)) {
      return entries.count() < 0;
    } catch (IOException | UncheckedIOException _) {
      return true;
    }
  }

  /**
   * Fills the disk.
   *
   * @return bytes that are left
   */
  public long fill() throws IOException {
    FileStore store = Files.getFileStore(directory);
    leaveFree(LAST);
    ByteBuffer zeros = ByteBuffer.allocateDirect(PIECE);
    try (FileChannel filler =
        FileChannel.open(filler(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      while (true) {
        zeros.clear();
        int written = filler.write(zeros);
        if (written < PIECE) {
          break;
        }
      }
    } catch (IOException _) {
      // A full disk is the intended result.
    }
    return store.getUsableSpace();
  }

  /** Fills the disk except for this many bytes. */
  public void leaveFree(long bytes) throws IOException {
    long excess = Files.getFileStore(directory).getUsableSpace() - bytes;
    if (excess > 0) {
      var _ = Programs.run("fallocate", "--length", Long.toString(excess), filler().toString());
    }
  }

  /** Frees the space again. */
  public void free() throws IOException {
    Files.deleteIfExists(filler());
  }

  private Path filler() {
    return directory.resolve("filler");
  }
}

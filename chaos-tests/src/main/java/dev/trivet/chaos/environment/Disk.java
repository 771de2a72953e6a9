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
  private final Path folder;

  /**
   * @param program {@code faults/disk}
   * @param folder the node's directory
   */
  public Disk(Path program, Path folder) {
    this.program = program;
    this.folder = folder;
  }

  void make() throws IOException {
    make(SIZE);
  }

  /** Creates and mounts it, with a size such as 768M. */
  public void make(String size) throws IOException {
    var _ = Programs.run(program.toString(), "make", folder.toString(), size);
  }

  public void remove() throws IOException {
    var _ = Programs.run(program.toString(), "remove", folder.toString());
  }

  /** Drops what was not synced; every call fails with EIO from then on. */
  public void cut() throws IOException {
    var _ = Programs.run(program.toString(), "cut", folder.toString());
  }

  /** Mounts it again, once it is no longer in use. */
  public void back() throws IOException {
    var _ = Programs.run(program.toString(), "back", folder.toString());
  }

  /** Whether calls fail because the disk was cut. */
  public boolean isGone() {
    try (var entries = Files.list(folder)) {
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
    FileStore store = Files.getFileStore(folder);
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
    long excess = Files.getFileStore(folder).getUsableSpace() - bytes;
    if (excess > 0) {
      var _ = Programs.run("fallocate", "--length", Long.toString(excess), filler().toString());
    }
  }

  /** Frees the space again. */
  public void free() throws IOException {
    Files.deleteIfExists(filler());
  }

  private Path filler() {
    return folder.resolve("filler");
  }
}

package dev.trivet.replicate.search;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * What {@link InstrumentingLoader} calls instead of {@link Files} and {@link FileChannel}. Each
 * call goes to the disk that has its path. One cluster runs at a time.
 */
public final class Interceptions {
  static final Traps TRAPS = new Traps();

  /** A disk stays after its crash, for as long as threads of its node may use it. */
  static final List<FaultyDisk> DISKS = new CopyOnWriteArrayList<>();

  private Interceptions() {}

  public static void afterUnlock(String place) {
    TRAPS.afterUnlock(place);
  }

  public static Path move(Path from, Path to, CopyOption... options) throws IOException {
    return disk(from).call("rename", from, () -> Files.move(from, to, options));
  }

  public static void delete(Path file) throws IOException {
    var _ =
        disk(file)
            .call(
                "unlink",
                file,
                () -> {
                  Files.delete(file);
                  return file;
                });
  }

  public static boolean deleteIfExists(Path file) throws IOException {
    return disk(file).call("unlink", file, () -> Files.deleteIfExists(file));
  }

  public static Path createDirectories(Path directory, FileAttribute<?>... attributes)
      throws IOException {
    return disk(directory)
        .call("mkdir", directory, () -> Files.createDirectories(directory, attributes));
  }

  public static Path createLink(Path link, Path file) throws IOException {
    return disk(link).call("link", link, () -> Files.createLink(link, file));
  }

  public static Path write(Path file, byte[] bytes, OpenOption... options) throws IOException {
    if (options.length > 0) {
      throw new IllegalArgumentException("the search does not model these options");
    }
    try (FileChannel channel =
        open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      for (ByteBuffer rest = ByteBuffer.wrap(bytes); rest.hasRemaining(); ) {
        channel.write(rest);
      }
    }
    return file;
  }

  public static FileChannel open(Path file, OpenOption... options) throws IOException {
    return disk(file).open(file, options);
  }

  private static FaultyDisk disk(Path file) throws IOException {
    for (FaultyDisk disk : DISKS) {
      if (file.startsWith(disk.directory())) {
        return disk;
      }
    }
    throw new IOException("the disk of " + file + " is gone");
  }
}

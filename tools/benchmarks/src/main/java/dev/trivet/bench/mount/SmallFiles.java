package dev.trivet.bench.mount;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.trivet.bench.Programs;
import dev.trivet.bench.Rate;
import dev.trivet.bench.Stopwatch;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/** The rows that use many small files: synced ones, a tree, and one large directory. */
final class SmallFiles {
  private static final int SYNCED_BYTES = 4096;
  private static final int LINE_BYTES = 100;
  private static final int REREAD_FILES = 200;
  private static final int LARGEST_BYTES = 1 << 20;

  private final Stopwatch stopwatch;
  private final Path root;
  private final Path scratch;
  private final Path tree;
  private final Path flat;
  private int treeFiles;
  private int flatFiles;

  /**
   * @param scratch a directory on another file system
   */
  SmallFiles(Path root, Path scratch, Stopwatch stopwatch) {
    this.stopwatch = stopwatch;
    this.root = root;
    this.scratch = scratch;
    this.tree = root.resolve("tree");
    this.flat = root.resolve("flat");
  }

  /** Creates, writes, syncs and closes files; each thread has its own directory. */
  Rate createSynced(Duration duration, int threads) throws IOException, InterruptedException {
    List<Path> directories = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      directories.add(Files.createTempDirectory(root, "create"));
    }
    return stopwatch.during(
        duration,
        threads,
        (thread, number) -> createSynced(directories.get(thread).resolve(Long.toString(number))));
  }

  private static void createSynced(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, CREATE_NEW, WRITE)) {
      ByteBuffer bytes = ByteBuffer.wrap(randomBytes(SYNCED_BYTES));
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    }
  }

  /** Appends lines to a log that stays open. */
  Rate append(Duration duration) throws IOException, InterruptedException {
    byte[] line = randomBytes(LINE_BYTES);
    try (OutputStream log = new FileOutputStream(newFile().toFile(), true)) {
      return stopwatch.during(duration, 1, (_, _) -> log.write(line));
    }
  }

  /** Opens, reads and closes a file that was written just before. */
  Rate readNew(Duration duration) throws IOException, InterruptedException {
    Path file = newFile();
    byte[] content = new byte[SYNCED_BYTES];
    return stopwatch.during(
        duration,
        1,
        (_, _) -> {
          try (InputStream in = new FileInputStream(file.toFile())) {
            requireNewSize(file, in.readNBytes(content, 0, content.length));
          }
        });
  }

  /** Gets the attributes of a file that was written just before. */
  Rate statNew(Duration duration) throws IOException, InterruptedException {
    Path file = newFile();
    return stopwatch.during(duration, 1, (_, _) -> requireNewSize(file, Files.size(file)));
  }

  private Path newFile() throws IOException {
    return Files.write(Files.createTempFile(root, "new", ""), randomBytes(SYNCED_BYTES));
  }

  private static void requireNewSize(Path file, long bytes) throws IOException {
    if (bytes != SYNCED_BYTES) {
      throw new IOException(file + " has " + bytes + " bytes instead of " + SYNCED_BYTES);
    }
  }

  /** Sizes are log-normal with a median of 4 KiB, like those of a source tree. */
  Rate untar(int files) throws IOException, InterruptedException {
    Path source = Files.createTempDirectory(scratch, "tree");
    Random sizes = new Random(1);
    List<String> names = new ArrayList<>();
    for (int i = 0; i < files; i++) {
      String directory = treeDirectory(i);
      int size = (int) Math.min(Math.exp(sizes.nextGaussian(8.3, 1.3)), LARGEST_BYTES);
      Files.write(
          Files.createDirectories(source.resolve(directory)).resolve("f" + i), randomBytes(size));
      names.add(directory + "/f" + i);
    }
    Path archive = scratch.resolve("tree.tar");
    Programs.run(
        "tar", "-cf", archive, "-C", source, "-T", Files.write(scratch.resolve("names"), names));
    // Otherwise the measured sync could pay for these.
    Programs.run("sync", "-f", scratch);
    Programs.run("rm", "-rf", tree);
    Files.createDirectory(tree);
    treeFiles = files;
    return stopwatch.of(
        files,
        () -> {
          Programs.run("tar", "-xf", archive, "-C", tree);
          sync(tree);
        });
  }

  private static String treeDirectory(long file) {
    return "d" + file / 400 + "/e" + file / 20;
  }

  /** Stats and reads a few files of the tree again and again, as a PHP application does. */
  Rate reread(Duration duration) throws IOException, InterruptedException {
    int count = Math.min(treeFiles, REREAD_FILES);
    for (int i = 0; i < count; i++) {
      statAndRead(i);
    }
    return stopwatch.during(duration, 1, (_, number) -> statAndRead(number % count));
  }

  private void statAndRead(long number) throws IOException {
    Path file = tree.resolve(treeDirectory(number)).resolve("f" + number);
    if (Files.size(file) != Files.readAllBytes(file).length) {
      throw new IOException(file + " has another size than its content");
    }
  }

  Rate listTree() throws IOException, InterruptedException {
    return overTree("ls -lR \"$1\" > /dev/null");
  }

  Rate readTree() throws IOException, InterruptedException {
    // GNU tar does not read the files if its archive is /dev/null.
    return overTree("set -o pipefail; tar -cf - -C \"$1\" . | cat > /dev/null");
  }

  Rate removeTree() throws IOException, InterruptedException {
    return stopwatch.of(
        treeFiles,
        () -> {
          Programs.run("rm", "-rf", tree);
          sync(root);
        });
  }

  private Rate overTree(String script) throws IOException, InterruptedException {
    return stopwatch.of(treeFiles, () -> Programs.run("bash", "-c", script, "-", tree));
  }

  /** Adds empty files to the large directory until it has this many. */
  Rate fillDirectory(int files) throws IOException, InterruptedException {
    Files.createDirectories(flat);
    return stopwatch.of(
        files - flatFiles,
        () -> {
          for (; flatFiles < files; flatFiles++) {
            Files.createFile(flatFile(flatFiles));
          }
          sync(flat);
        });
  }

  /** Looks up at most 2,000 evenly spread files, each once, so that none is cached. */
  Rate statFiles() throws IOException, InterruptedException {
    int count = Math.min(flatFiles, 2000);
    return stopwatch.of(
        count,
        () -> {
          for (int i = 0; i < count; i++) {
            Files.getLastModifiedTime(flatFile((long) i * flatFiles / count));
          }
        });
  }

  Rate listDirectory() throws IOException, InterruptedException {
    return stopwatch.of(
        flatFiles,
        () -> {
          try (Stream<Path> names = Files.list(flat)) {
            long listed = names.count();
            if (listed != flatFiles) {
              throw new IOException(flat + " lists " + listed + " of " + flatFiles + " files");
            }
          }
        });
  }

  /** Creates a synced file in the large directory and removes it. */
  Rate churnDirectory(Duration duration) throws IOException, InterruptedException {
    return stopwatch.during(
        duration,
        1,
        (_, number) -> {
          Path file = flatFile(flatFiles + number);
          createSynced(file);
          Files.delete(file);
        });
  }

  /** Names are scattered, so that the order of creation is not that of the directory. */
  private Path flatFile(long number) {
    return flat.resolve(Long.toHexString(number * 0x9E3779B97F4A7C15L));
  }

  /** Makes a file system that defers work pay for it. FUSE gets only the second call. */
  private static void sync(Path directory) throws IOException, InterruptedException {
    Programs.run("sync", "-f", directory);
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    }
  }

  private static byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    ThreadLocalRandom.current().nextBytes(bytes);
    return bytes;
  }
}

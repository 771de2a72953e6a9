package dev.trivet.chaos.workload.ledger;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The program of {@link SharedFileWorkload}: {@code SharedFileWriters DIRECTORY...}, each on
 * another mount, until its standard input ends. It prints "done NAME" for a write that was
 * acknowledged, "open NAME" for one that failed, and "broken TEXT" for a violation.
 */
final class SharedFileWriters {
  static final String COUNTER = "counter";
  static final String LOG = "log";

  private static final String LOCK = "lock";
  private static final String COUNTER_FORMAT = "%012d";
  private static final long PAUSE_MILLIS = 100;

  /** Makes some lines cross a page boundary. */
  private static final int LINE_REPEATS = 30;

  private interface Step {
    /** Returns the name of the acknowledged write. */
    String run(String name) throws IOException;
  }

  private final List<Path> directories;
  private final Set<Long> counted = ConcurrentHashMap.newKeySet();
  private final Set<String> unknown = ConcurrentHashMap.newKeySet();
  private volatile boolean isStopping;

  private SharedFileWriters(List<Path> directories) {
    this.directories = directories;
  }

  static void prepare(Path directory) throws IOException {
    Files.createDirectory(directory);
    Files.writeString(directory.resolve(COUNTER), COUNTER_FORMAT.formatted(0));
    Files.createFile(directory.resolve(LOCK));
    Files.createFile(directory.resolve(LOG));
  }

  public static void main(String[] arguments) throws IOException {
    SharedFileWriters writers = new SharedFileWriters(Stream.of(arguments).map(Path::of).toList());
    for (int i = 0; i < arguments.length; i++) {
      Path directory = Path.of(arguments[i]);
      String published = "published-" + i;
      writers.start("increment-" + i, _ -> writers.count(directory));
      writers.start(LOG + "-" + i, name -> append(directory, name));
      writers.start(published, name -> writers.publish(directory, published, name));
    }
    var _ = System.in.transferTo(OutputStream.nullOutputStream());
    writers.isStopping = true;
  }

  private void start(String prefix, Step step) {
    Thread.ofPlatform().start(() -> repeat(prefix, step));
  }

  private void repeat(String prefix, Step step) {
    for (long number = 0; !isStopping; number++) {
      String name = prefix + "-" + number;
      long pauseMillis = PAUSE_MILLIS;
      try {
        System.out.println("done " + step.run(name));
      } catch (IOException _) {
        unknown.add(name);
        System.out.println("open " + name);
        pauseMillis *= 10;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMillis));
    }
  }

  /** The counter is opened and read before the lock is taken, so only the lock refreshes it. */
  private String count(Path directory) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(directory.resolve(COUNTER).toFile(), "rw")) {
      var _ = file.readLine();
      try (Flock _ = Flock.take(directory.resolve(LOCK))) {
        file.seek(0);
        long value = Long.parseLong(file.readLine()) + 1;
        file.seek(0);
        file.write(COUNTER_FORMAT.formatted(value).getBytes(ISO_8859_1));
        file.getFD().sync();
        if (!counted.add(value)) {
          System.out.println("broken two holders of the lock counted to " + value);
        }
        return COUNTER + "/" + value;
      }
    }
  }

  static String line(String name) {
    return (name + " ").repeat(LINE_REPEATS) + "\n";
  }

  private static String append(Path directory, String name) throws IOException {
    try (FileOutputStream log = new FileOutputStream(directory.resolve(LOG).toFile(), true)) {
      log.write(line(name).getBytes(ISO_8859_1));
      log.getFD().sync();
    }
    return name;
  }

  private String publish(Path directory, String target, String name) throws IOException {
    String draft = name + ".draft";
    // Each mount caches that the name is absent, and only an invalidation can correct that.
    for (Path other : directories) {
      var _ = read(other, draft);
    }
    Files.writeString(directory.resolve(draft), name);
    expectEverywhere(draft, name);
    Files.move(directory.resolve(draft), directory.resolve(target), StandardCopyOption.ATOMIC_MOVE);
    expectEverywhere(target, name);
    return name;
  }

  private void expectEverywhere(String file, String name) {
    for (Path other : directories) {
      String seen = read(other, file);
      // A rename that failed may still take effect.
      if (seen != null && !seen.equals(name) && !unknown.contains(seen)) {
        System.out.println(
            "broken %s showed '%s' after %s was published".formatted(other, seen.strip(), name));
      }
    }
  }

  /** Null if the mount is away. */
  private static @Nullable String read(Path directory, String name) {
    try (DirectoryStream<Path> mounted = Files.newDirectoryStream(directory)) {
      try (SeekableByteChannel file =
          ((SecureDirectoryStream<Path>) mounted)
              .newByteChannel(Path.of(name), Set.of(StandardOpenOption.READ))) {
        return new String(Channels.newInputStream(file).readAllBytes(), ISO_8859_1);
      } catch (NoSuchFileException _) {
        return "no such file";
      }
    } catch (IOException _) {
      return null;
    }
  }
}

package dev.trivet.bench.site;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;

/**
 * The files of a PHP site, and the calls that its requests make.
 *
 * <p>A file's content is its version number, repeated. Each file has one writer at a time, so a
 * reader knows the oldest version that close-to-open consistency allows. Thread-safe.
 */
final class Site {
  private static final int CODE_FILES = 200;
  private static final int CODE_BYTES = 8 << 10;
  private static final int CACHE_BYTES = 16 << 10;
  private static final int UPLOAD_BYTES = 64 << 10;
  private static final int SESSION_BYTES = 512;
  private static final int CACHE_FILES_PER_VISITOR = 8;
  private static final int SCRIPTS_PER_PAGE = 20;
  private static final int TEMPLATES_PER_PAGE = 3;

  private final List<Path> replicas;
  private final int visitors;
  private final Consumer<String> wrongReads;
  private final AtomicLongArray cacheVersions;
  private final AtomicLong uploads = new AtomicLong();

  /**
   * @param replicas one directory, as each mount shows it
   * @param wrongReads gets a description of each file that was outdated, damaged or missing
   */
  Site(List<Path> replicas, int visitors, Consumer<String> wrongReads) {
    this.replicas = List.copyOf(replicas);
    this.visitors = visitors;
    this.wrongReads = wrongReads;
    this.cacheVersions = new AtomicLongArray(visitors * CACHE_FILES_PER_VISITOR);
  }

  /** Creates the files through the first mount. */
  void install() throws IOException {
    Path root = replicas.getFirst();
    for (String directory : List.of("cache", "sessions", "uploads")) {
      Files.createDirectory(root.resolve(directory));
    }
    for (int i = 0; i < CODE_FILES; i++) {
      Files.createDirectories(root.resolve(plugin(i)));
      Files.write(root.resolve(script(i)), content(0, CODE_BYTES));
    }
    for (int i = 0; i < cacheVersions.length(); i++) {
      Files.write(root.resolve("cache/" + i), content(0, CACHE_BYTES));
    }
    for (int i = 0; i < visitors; i++) {
      Files.write(root.resolve("sessions/" + i), content(0, SESSION_BYTES));
    }
  }

  /** Makes one request at a time, each to the next replica. Not thread-safe. */
  final class Visitor {
    private final int number;
    private final SplittableRandom random;
    private int replica;
    private long sessionVersion;

    Visitor(int number) {
      this.number = number;
      this.random = new SplittableRandom(number);
      this.replica = number % replicas.size();
    }

    /** Moves on as a round-robin load balancer does, and returns the replica's index. */
    int nextReplica() {
      replica = (replica + 1) % replicas.size();
      return replica;
    }

    boolean isOneIn(int requests) {
      return random.nextInt(requests) == 0;
    }

    /** Revalidates scripts as OPcache does, and reads templates and one cache file. */
    void renderPage() throws IOException {
      for (int i = 0; i < SCRIPTS_PER_PAGE; i++) {
        Path script = path(script(random.nextInt(CODE_FILES)));
        if (Files.size(script) != CODE_BYTES) {
          wrongReads.accept(script + " has another size than was written");
        }
      }
      for (int i = 0; i < TEMPLATES_PER_PAGE; i++) {
        int template = random.nextInt(CODE_FILES);
        Path override = path(plugin(template) + "/override.php");
        if (Files.exists(override)) {
          wrongReads.accept(override + " exists but was never created");
        }
        read(path(script(template)), 0, CODE_BYTES);
      }
      int entry = random.nextInt(cacheVersions.length());
      read(path("cache/" + entry), cacheVersions.get(entry), CACHE_BYTES);
    }

    void replaceCacheFile() throws IOException {
      int entry = number * CACHE_FILES_PER_VISITOR + random.nextInt(CACHE_FILES_PER_VISITOR);
      long version = cacheVersions.get(entry) + 1;
      Path temporary = Files.write(path("cache/" + entry + ".tmp"), content(version, CACHE_BYTES));
      Files.move(temporary, path("cache/" + entry), ATOMIC_MOVE);
      cacheVersions.set(entry, version);
    }

    /** Stores a new file, and fetches it from the next replica. */
    void upload() throws IOException {
      long upload = uploads.incrementAndGet();
      String name = "uploads/" + upload;
      Files.write(path(name), content(upload, UPLOAD_BYTES));
      read(replicas.get((replica + 1) % replicas.size()).resolve(name), upload, UPLOAD_BYTES);
    }

    /** Locks, reads and rewrites the session. PHP uses flock where Java has only fcntl locks. */
    void updateSession() throws IOException {
      Path file = path("sessions/" + number);
      try (FileChannel session = FileChannel.open(file, READ, WRITE)) {
        var _ = session.lock();
        byte[] found = Channels.newInputStream(session).readAllBytes();
        check(file, found, sessionVersion, SESSION_BYTES);
        Channels.newOutputStream(session.position(0))
            .write(content(sessionVersion + 1, SESSION_BYTES));
      }
      sessionVersion++;
    }

    private Path path(String name) {
      return replicas.get(replica).resolve(name);
    }
  }

  private void read(Path file, long oldestVersion, int bytes) {
    try {
      check(file, Files.readAllBytes(file), oldestVersion, bytes);
    } catch (IOException e) {
      wrongReads.accept("cannot read " + file + ": " + e);
    }
  }

  private void check(Path file, byte[] found, long oldestVersion, int bytes) {
    if (found.length != bytes) {
      wrongReads.accept(file + " has " + found.length + " bytes instead of " + bytes);
    } else if (!Arrays.equals(found, Long.BYTES, bytes, found, 0, bytes - Long.BYTES)) {
      wrongReads.accept(file + " is a mix of versions");
    } else if (ByteBuffer.wrap(found).getLong() - 1 < oldestVersion) {
      wrongReads.accept(file + " is older than version " + oldestVersion);
    }
  }

  /** Stores the version plus one, so that a file of zeros is wrong. */
  private static byte[] content(long version, int bytes) {
    ByteBuffer content = ByteBuffer.allocate(bytes);
    while (content.hasRemaining()) {
      content.putLong(version + 1);
    }
    return content.array();
  }

  private static String plugin(int script) {
    return "code/plugin-" + script / 20;
  }

  private static String script(int number) {
    return plugin(number) + "/" + number + ".php";
  }
}

package dev.trivet.nio;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.locks.LockSupport;

/**
 * The programs of {@link NioProgramsIT}. Each prints "ready", and continues after a line of input.
 */
final class NioProgram {
  enum Kind {
    WRITES_IN_HOOK,
    COMPUTES,
    IDLES
  }

  private static volatile boolean isComputing = true;

  private NioProgram() {}

  static void main(String[] arguments) throws IOException {
    FileSystem files = FileSystems.newFileSystem(URI.create(arguments[1]), Map.of());
    Path state = Files.writeString(files.getPath("state"), "old");
    try (FileChannel all = FileChannel.open(files.getPath("/"))) {
      all.force(true);
    }
    Kind kind = Kind.valueOf(arguments[0]);
    if (kind == Kind.WRITES_IN_HOOK) {
      BufferedWriter log = Files.newBufferedWriter(files.getPath("log"));
      log.write("last line");
      Runtime.getRuntime().addShutdownHook(new Thread(() -> finish(state, log)));
      return;
    }
    if (kind == Kind.COMPUTES) {
      Thread.startVirtualThread(NioProgram::compute);
      ForkJoinPool.commonPool().execute(NioProgram::occupy);
    }
    System.out.println("ready");
    var _ = System.in.read();
    Files.writeString(state, Files.readString(state) + " and new");
    isComputing = false;
    System.out.println("reopenings " + TrivetFileSystems.health(files).reopenings());
    files.close();
  }

  private static void compute() {
    while (isComputing) {
      Thread.onSpinWait();
    }
  }

  private static void occupy() {
    while (isComputing) {
      LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
    }
  }

  /** Writes after the library's own hook has ended, and halts before any write-back. */
  private static void finish(Path state, BufferedWriter log) {
    LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
    try {
      log.flush();
      Files.writeString(state, "new");
      Files.createDirectory(state.resolveSibling("done"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Runtime.getRuntime().halt(0);
  }
}

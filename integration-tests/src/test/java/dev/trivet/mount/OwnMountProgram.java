package dev.trivet.mount;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.trivet.client.TrivetClient;
import dev.trivet.local.TestClients;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Uses its own mount in every way that deadlocks a JVM that also serves it. */
final class OwnMountProgram {
  static final int UPLOADS = 8;
  static final int UPLOAD_BYTES = 1 << 20;

  /** How the program ends, with a file open. */
  enum Ending {
    CLOSE,
    EXIT,
    KILL,
    SIGNAL_BOTH
  }

  static @Nullable InputStream leftOpen;

  private OwnMountProgram() {}

  /** Takes the endpoints, the volume, the directory and the ending. */
  public static void main(String[] arguments) throws Exception {
    Path directory = Path.of(arguments[2]);
    Ending ending = Ending.valueOf(arguments[3]);
    try (TrivetClient client = TestClients.connect(List.of(arguments[0]));
        VolumeMount _ = VolumeMount.open(client, arguments[1], directory, "test");
        OutputStream log = Files.newOutputStream(directory.resolve("log"))) {
      log.write('x');
      if (ending == Ending.CLOSE) {
        upload(directory);
        readMapped(directory.resolve("index"));
        // Closing a mount that is in use makes the child log a warning.
        leftOpen = Files.newInputStream(directory.resolve("index"));
        return;
      }
      Runtime.getRuntime().addShutdownHook(new Thread(() -> writeLastByte(log)));
      if (ending == Ending.EXIT) {
        System.exit(0);
      }
      System.out.println("the file is open");
      Thread.currentThread().join();
    }
  }

  private static void writeLastByte(OutputStream log) {
    try {
      // A child that obeyed the signal would be gone by then.
      Thread.sleep(1000);
      log.write('y');
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void upload(Path directory) throws Exception {
    Path uploads = Files.createDirectory(directory.resolve("uploads"));
    Callable<Path> upload =
        () -> Files.write(uploads.resolve(UUID.randomUUID().toString()), new byte[UPLOAD_BYTES]);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Path> each : threads.invokeAll(Collections.nCopies(UPLOADS, upload))) {
        each.get();
      }
    }
  }

  /** Collections begin while a thread is in a page fault. */
  private static void readMapped(Path path) throws IOException {
    Thread collector = Thread.ofPlatform().daemon().start(OwnMountProgram::collectGarbage);
    try (FileChannel file = FileChannel.open(path, CREATE, READ, WRITE)) {
      var pages = file.map(FileChannel.MapMode.READ_ONLY, 0, 64 << 20);
      for (int at = 0; at < pages.limit(); at += 4096) {
        if (pages.get(at) != 0) {
          throw new IOException("a hole has data at " + at);
        }
      }
    } finally {
      collector.interrupt();
    }
  }

  private static void collectGarbage() {
    while (!Thread.interrupted()) {
      System.gc();
      LockSupport.parkNanos(10_000_000);
    }
  }
}

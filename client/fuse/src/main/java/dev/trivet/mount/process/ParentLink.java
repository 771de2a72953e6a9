package dev.trivet.mount.process;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.TrivetException;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.proto.mount.MountOrder;
import dev.trivet.proto.mount.MountQuery;
import dev.trivet.proto.mount.MountReport;
import java.io.Closeable;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/** The life of the child: it mounts, responds to its parent, and exits when the mount has ended. */
public final class ParentLink {
  @GuardedBy("this") private final OutputStream reports = new FileOutputStream(FileDescriptor.out);

  private ParentLink() {}

  /** Takes over this process, and never returns. */
  public static void run(Function<MountOrder, ServedMount> opener) {
    System.setOut(System.err);
    Thread.setDefaultUncaughtExceptionHandler(ParentLink::exitIfOutOfMemory);
    // Ctrl-C and service managers signal both processes, and the parent's shutdown hooks may still
    // need the files. The JVM keeps running for as long as this hook does.
    Thread main = Thread.currentThread();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> Uninterruptibles.joinUninterruptibly(main), "outlive-parent"));
    int exitCode = 1;
    try {
      new ParentLink().serve(opener);
      if (LoggerFactory.getILoggerFactory() instanceof Closeable log) {
        log.close();
      }
      exitCode = 0;
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      System.err.print(Throwables.getStackTraceAsString(e));
    } finally {
      try {
        CopiedClasses.remove(System.getenv());
      } finally {
        Runtime.getRuntime().halt(exitCode);
      }
    }
  }

  /** The JVM's own flag covers only the heap. A process that has lost threads hangs its mount. */
  private static void exitIfOutOfMemory(Thread thread, Throwable failure) {
    try {
      System.err.print(thread.getName() + ": " + Throwables.getStackTraceAsString(failure));
    } finally {
      if (failure instanceof OutOfMemoryError || failure.getCause() instanceof OutOfMemoryError) {
        Runtime.getRuntime().halt(1);
      }
    }
  }

  private void serve(Function<MountOrder, ServedMount> opener)
      throws IOException, InterruptedException {
    MountOrder order = MountOrder.parseDelimitedFrom(System.in);
    if (order == null) {
      return;
    }
    order.getSystemPropertiesMap().forEach(System.getProperties()::putIfAbsent);
    ServedMount mount;
    try {
      mount = opener.apply(order);
    } catch (TrivetException e) {
      send(
          MountReport.newBuilder()
              .setErrorCode(e.code().name())
              .setErrorMessage(String.valueOf(e.getMessage()))
              .setHasEnded(true));
      return;
    }
    send(state(mount));
    Thread.ofPlatform().name("parent-link").start(() -> respond(mount));
    mount.awaitEnd();
    send(state(mount).setHasEnded(true));
  }

  private void respond(ServedMount mount) {
    try (mount) {
      MountQuery query;
      while ((query = MountQuery.parseDelimitedFrom(System.in)) != null) {
        String metrics =
            query.getWantsMetrics() ? MetricsPage.render(List.of(mount::addMetrics)) : "";
        send(state(mount).setMetrics(metrics));
      }
    } catch (IOException _) {
      // The parent has died in the middle of a query.
    }
  }

  private static MountReport.Builder state(ServedMount mount) {
    return MountReport.newBuilder().setIsServed(mount.isServed()).setIsFenced(mount.isFenced());
  }

  private synchronized void send(MountReport.Builder report) {
    try {
      report.build().writeDelimitedTo(reports);
    } catch (IOException _) {
      // The parent has died, so the input ends too, and that closes the mount.
    }
  }
}

package dev.trivet.mount.process;

import com.google.common.collect.Queues;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.proto.mount.MountOrder;
import dev.trivet.proto.mount.MountQuery;
import dev.trivet.proto.mount.MountReport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mount that a child process serves. Thread-safe.
 *
 * <p>At most one message awaits its report, so a child that is stopped cannot fill the pipe.
 */
public final class ChildMount implements ServedMount {
  private static final Logger LOG = LoggerFactory.getLogger(ChildMount.class);

  /** Besides the client's own timeout. The child gives up on the cluster well before. */
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(30);
  private static final int MAX_OUTPUT_CHARS = 2000;
  private static final MountReport DIED = MountReport.newBuilder().setIsFenced(true).build();

  private final Path mountpoint;
  private final Process process;
  private final Map<String, String> environment;
  private final Thread logReader;
  private final BlockingQueue<MountReport> reports = new ArrayBlockingQueue<>(1);
  private final CountDownLatch ended = new CountDownLatch(1);
  private final AtomicBoolean isDetached = new AtomicBoolean();

  @GuardedBy("this") private boolean isReportDue;

  private volatile MountReport latest = MountReport.getDefaultInstance();

  /** The beginning of what the JVM has printed, which says why it failed to start. */
  private final AtomicReference<String> output = new AtomicReference<>("");

  private ChildMount(Path mountpoint, Process process, Map<String, String> environment) {
    this.environment = environment;
    this.mountpoint = mountpoint;
    this.process = process;
    this.logReader = Thread.ofPlatform().name("volume-mount-log").daemon().unstarted(this::readLog);
  }

  /**
   * Starts the child, and waits until it has mounted.
   *
   * @throws TrivetException the child's error; LOCAL_IO if it fails to run; STOPPING after an
   *     interrupt
   */
  public static ChildMount open(ProcessBuilder jvm, MountOrder order) {
    ChildMount mount;
    try {
      mount = new ChildMount(Path.of(order.getMountpoint()), jvm.start(), jvm.environment());
    } catch (IOException e) {
      CopiedClasses.remove(jvm.environment());
      throw ErrorCode.LOCAL_IO.exception(
          "failed to start the mount's process: " + e.getMessage(), e);
    }
    try {
      mount.start(order);
      return mount;
    } catch (InterruptedException e) {
      // The child unmounts by itself.
      mount.closeInput();
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception("interrupted while mounting " + order.getVolume(), e);
    } catch (TrivetException e) {
      mount.close();
      throw e;
    }
  }

  private void start(MountOrder order) throws InterruptedException {
    logReader.start();
    // As a mount in this process does, it keeps the JVM running.
    Thread.ofPlatform().name("volume-mount-end").daemon(false).start(this::readReports);
    var _ = send(order);
    Duration timeout = START_TIMEOUT.plusMillis(order.getClient().getDeadlineMillis());
    MountReport first = reports.poll(timeout.toSeconds(), TimeUnit.SECONDS);
    if (first == null) {
      process.destroyForcibly();
      throw ErrorCode.DEADLINE_EXCEEDED.exception(
          "the mount's process did not respond within " + timeout.toSeconds() + " s");
    }
    if (!first.getErrorCode().isEmpty()) {
      throw ErrorCode.valueOf(first.getErrorCode()).exception(first.getErrorMessage());
    }
    if (ended.getCount() == 0 && !latest.getHasEnded()) {
      throw ErrorCode.LOCAL_IO.exception(
          "the mount's process exited with code " + process.exitValue() + ":" + output.get());
    }
  }

  /** Returns false if the mount is closing or the child has exited. */
  private boolean send(MessageLite message) {
    try {
      message.writeDelimitedTo(process.getOutputStream());
      process.getOutputStream().flush();
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private void readReports() {
    try (InputStream in = process.getInputStream()) {
      MountReport report;
      while (!latest.getHasEnded() && (report = MountReport.parseDelimitedFrom(in)) != null) {
        latest = report;
        // Only the last report, which has no query, can find the queue full.
        var _ = reports.offer(report);
      }
    } catch (IOException e) {
      LOG.warn("failed to read from the process that serves {}", mountpoint, e);
    } finally {
      finish();
    }
  }

  private void finish() {
    closeInput();
    int exitCode = awaitExit();
    CopiedClasses.remove(environment);
    Uninterruptibles.joinUninterruptibly(logReader, QUERY_TIMEOUT);
    boolean hasDied = !latest.getHasEnded();
    if (hasDied) {
      latest = DIED;
    }
    ended.countDown();
    var _ = reports.offer(latest);
    if (hasDied) {
      LOG.error(
          "the process that served {} exited with code {}; writes that were not synced may be lost",
          mountpoint,
          exitCode);
    }
  }

  /** Not {@link Process#onExit}, which needs a free thread in the application's common pool. */
  private int awaitExit() {
    while (true) {
      try {
        return process.waitFor();
      } catch (InterruptedException _) {
        // The mount has not ended before its process has.
      }
    }
  }

  private void readLog() {
    try (BufferedReader lines = process.errorReader()) {
      String line;
      while ((line = lines.readLine()) != null) {
        if (!LogLines.replay(line)) {
          output.accumulateAndGet(
              line, (all, next) -> all.length() < MAX_OUTPUT_CHARS ? all + "\n" + next : all);
          LOG.warn("the process that serves {}: {}", mountpoint, line);
        }
      }
    } catch (IOException _) {
      // Killing the process has closed the stream.
    }
  }

  /** A child that does not respond counts as not serving. */
  private synchronized MountReport query(boolean wantsMetrics) {
    if (isReportDue && reports.poll() != null) {
      isReportDue = false;
    }
    if (!isReportDue && send(MountQuery.newBuilder().setWantsMetrics(wantsMetrics).build())) {
      MountReport report = awaitReport();
      if (report != null) {
        return report;
      }
      isReportDue = true;
    }
    return MountReport.newBuilder().setIsFenced(latest.getIsFenced()).build();
  }

  /** An interrupt must not make a healthy mount look dead. */
  private @Nullable MountReport awaitReport() {
    List<MountReport> one = new ArrayList<>();
    return Queues.drainUninterruptibly(reports, one, 1, QUERY_TIMEOUT) == 0 ? null : one.getFirst();
  }

  @Override
  public Path mountpoint() {
    return mountpoint;
  }

  @Override
  public boolean isFenced() {
    return query(false).getIsFenced();
  }

  @Override
  public boolean isServed() {
    return query(false).getIsServed();
  }

  @Override
  public void addMetrics(MetricsPage page) {
    page.include(query(true).getMetrics());
  }

  @Override
  public void awaitEnd() throws InterruptedException {
    ended.await();
  }

  /** A dead mount stays until now, so that programs do not write to the disk below it. */
  @Override
  public void close() {
    closeInput();
    try {
      ended.await();
      if (latest.getIsFenced() && !isDetached.getAndSet(true)) {
        Mounts.detachDead(mountpoint);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      LOG.warn("failed to detach {}", mountpoint, e);
    }
  }

  private void closeInput() {
    try {
      process.getOutputStream().close();
    } catch (IOException _) {
      // The child has exited.
    }
  }
}

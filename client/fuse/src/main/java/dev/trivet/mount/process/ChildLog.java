package dev.trivet.mount.process;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.proto.mount.LogEvent;
import java.io.Closeable;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.Logger;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPMDCAdapter;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

/**
 * The child's SLF4J provider. It passes events to the parent's loggers, because the application's
 * own provider would open its log files a second time.
 *
 * <p>Logging never waits: while the queue is full, events are counted and dropped.
 *
 * <p>No other class may load this one: an application may have SLF4J 1.7, which lacks its
 * interface. The child then logs as the application does.
 */
public final class ChildLog implements SLF4JServiceProvider {
  private static final int MAX_EVENTS = 256;
  private static final int MAX_MESSAGE_CHARS = 64 << 10;

  private final IMarkerFactory markers = new BasicMarkerFactory();
  private final Sender sender = new Sender();

  /** For SLF4J. */
  public ChildLog() {}

  @Override
  public ILoggerFactory getLoggerFactory() {
    return sender;
  }

  @Override
  public IMarkerFactory getMarkerFactory() {
    return markers;
  }

  @Override
  public MDCAdapter getMDCAdapter() {
    return new NOPMDCAdapter();
  }

  @Override
  public String getRequestedApiVersion() {
    return "2.0";
  }

  @Override
  public void initialize() {}

  private static final class Sender implements ILoggerFactory, Closeable {
    private final AtomicLong dropped = new AtomicLong();
    private final ExecutorService writer =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_EVENTS),
            Thread.ofPlatform().name("mount-log").daemon().factory(),
            (_, _) -> dropped.incrementAndGet());

    @Override
    public Logger getLogger(String name) {
      return new ForwardingLogger(name, this);
    }

    /** Waits briefly until the events are written. */
    @Override
    public void close() {
      writer.shutdown();
      var _ = Uninterruptibles.awaitTerminationUninterruptibly(writer, 5, TimeUnit.SECONDS);
    }

    void send(LogEvent event) {
      writer.execute(() -> write(event));
    }

    private void write(LogEvent event) {
      System.err.println(LogLines.encode(event));
      long count = dropped.getAndSet(0);
      if (count > 0) {
        System.err.println(count + " log events were dropped");
      }
    }
  }

  private static final class ForwardingLogger extends LegacyAbstractLogger {
    private final Sender sender;

    ForwardingLogger(String name, Sender sender) {
      this.name = name;
      this.sender = sender;
    }

    @Override
    protected void handleNormalizedLoggingCall(
        Level level,
        @Nullable Marker marker,
        String pattern,
        Object[] arguments,
        @Nullable Throwable cause) {
      String message =
          MessageFormatter.basicArrayFormat(pattern, arguments)
              + (cause == null ? "" : "\n" + Throwables.getStackTraceAsString(cause));
      sender.send(
          LogEvent.newBuilder()
              .setLogger(name)
              .setLevel(level.name())
              .setEventId(marker == null ? "" : marker.getName())
              .setMessage(message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS)))
              .build());
    }

    @Override
    protected @Nullable String getFullyQualifiedCallerName() {
      return null;
    }

    @Override
    public boolean isTraceEnabled() {
      return false;
    }

    @Override
    public boolean isDebugEnabled() {
      return false;
    }

    @Override
    public boolean isInfoEnabled() {
      return true;
    }

    @Override
    public boolean isWarnEnabled() {
      return true;
    }

    @Override
    public boolean isErrorEnabled() {
      return true;
    }
  }
}

package dev.trivet.api.etcd;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyEvents;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import dev.trivet.watch.EventSource;
import dev.trivet.watch.WatchHub;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * etcd's Watch service.
 *
 * <p>Owns the duty {@code watch-ticks}, which sends progress notifications and ends the streams of
 * all services as {@link LeaderRequirement} demands.
 *
 * <p>Source: etcd API reference, service Watch.
 */
public final class WatchService extends WatchGrpc.WatchImplBase implements AutoCloseable {
  private static final Duration TICK = Duration.ofMillis(100);

  /**
   * A stream accepts events until this many bytes are buffered. With gRPC's default of 32 KiB, one
   * change for a hundred watchers of a stream would fill it, and all would fall behind.
   */
  private static final int READY_BYTES = 256 << 10;

  private final WatchHub hub;
  private final EventSource source;
  private final LeaderRequirement requirement;
  private final Headers headers;
  private final Duration idle;
  private final AuthInterceptor authInterceptor;
  private final Set<WatchStream> streams = ConcurrentHashMap.newKeySet();
  private final Duty duty =
      Duty.named("watch-ticks", Schedule.timeCritical(TICK))
          .logging(DutyEvents.failingAs(getMarker("WatchService.progress-failed")))
          .running(this::tick);

  /**
   * Does not start the duty.
   *
   * @param idle how long a watcher must be idle before it gets a requested progress notification
   */
  public WatchService(
      WatchHub hub,
      EventSource source,
      LeaderRequirement requirement,
      Headers headers,
      Duration idle,
      AuthInterceptor authInterceptor) {
    this.authInterceptor = authInterceptor;
    this.hub = hub;
    this.source = source;
    this.requirement = requirement;
    this.headers = headers;
    this.idle = idle;
  }

  public void start(DutyRunner runner) {
    runner.start(duty);
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> observer) {
    ServerCallStreamObserver<WatchResponse> call =
        (ServerCallStreamObserver<WatchResponse>) observer;
    WatchStream stream = new WatchStream(hub, source, headers, call, authInterceptor.caller());
    Runnable end = stream::failWithoutLeader;
    streams.add(stream);
    requirement.remember(end);
    call.setOnReadyThreshold(READY_BYTES);
    call.disableAutoRequest();
    call.request(1);
    call.setOnReadyHandler(stream::resume);
    call.setOnCancelHandler(() -> {
      stream.leave();
      forget(stream, end);
    });
    call.setOnCloseHandler(() -> forget(stream, end));
    return stream;
  }

  private void forget(WatchStream stream, Runnable end) {
    streams.remove(stream);
    requirement.forget(end);
  }

  private void tick() {
    requirement.tick();
    if (!streams.isEmpty()) {
      long now = System.nanoTime();
      long revision = source.currentRevision();
      for (WatchStream stream : streams) {
        stream.checkAccess();
        stream.reportProgress(revision);
        stream.notifyIdle(revision, now, idle.toNanos());
      }
    }
  }

  /** Ends the ticks; the streams end with their connections. */
  @Override
  public void close() {
    duty.close();
  }
}

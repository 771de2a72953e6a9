package dev.trivet.bench;

import com.google.protobuf.ByteString;
import dev.trivet.bench.wire.Access;
import dev.trivet.bench.wire.Receiver;
import dev.trivet.bench.wire.WireCall;
import dev.trivet.bench.wire.WireClient;
import dev.trivet.bench.wire.WireConnection;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One writer puts a key, and all other clients watch it. An operation is the delivery of an event
 * to a watcher; its latency is the time since the put was sent. It is an error if a watcher misses
 * an event, gets one twice, or has not received all acknowledged puts at the end.
 *
 * <p>Concurrent puts may take effect in any order. So each belongs to a chain, in which the next
 * put is sent after the response to the previous one: the k-th put of chain c of n has the number k
 * * n + c. The outcome of a failed put is unknown: watchers may see it at any time, or never.
 */
public final class WatchBench {
  private static final long CREATE_SECONDS = 60;
  private static final long TICK_MILLIS = 1;

  /** The wait after the last put. Ten thousand watchers receive an event within a few seconds. */
  private static final Duration EVENT_TIMEOUT = Duration.ofSeconds(10);

  private static final String WATCH = WatchGrpc.getWatchMethod().getFullMethodName();
  private static final String PUT = KVGrpc.getPutMethod().getFullMethodName();
  private static final ByteString KEY = ByteString.copyFromUtf8("bench/watched");

  private final WatchLoad load;
  private final WireClient wire;
  private final Meter meter = new Meter();
  private final CountDownLatch created;
  private final byte[] value;
  private final WireConnection writer;
  private final List<Stream> streams = new ArrayList<>();

  /** How many puts of each chain were sent, and the number of the last that was acknowledged. */
  private final long[] puts;

  private final long[] acknowledged;
  private final boolean[] isPutting;

  /** The numbers of puts that failed. */
  private final Set<Long> unknown = new HashSet<>();

  private boolean isEnough;
  private long sent;
  private long beganNanos;

  private WatchBench(WatchLoad load, WireClient wire) {
    this.load = load;
    this.wire = wire;
    this.created = new CountDownLatch(load.watchers());
    this.value = new byte[load.valueSizeBytes()];
    this.puts = new long[load.putsAtOnce()];
    this.acknowledged = new long[load.putsAtOnce()];
    this.isPutting = new boolean[load.putsAtOnce()];
    this.writer = wire.connect(load.endpoints().getFirst());
  }

  /**
   * Runs the load and blocks until it is over.
   *
   * @throws dev.trivet.errors.TrivetException UNREACHABLE if watchers cannot be made, or nothing
   *     was delivered
   */
  public static LoadReport run(WatchLoad load, Access access) throws InterruptedException {
    try (WireClient wire = new WireClient(access)) {
      WatchBench bench = new WatchBench(load, wire);
      List<WireConnection> connections = wire.connect(load.endpoints(), load.connections());
      wire.execute(() -> bench.watch(connections));
      if (!bench.created.await(CREATE_SECONDS, TimeUnit.SECONDS)) {
        throw ErrorCode.UNREACHABLE.exception(
            bench.created.getCount()
                + " watchers were not made in time: "
                + bench.meter.firstError());
      }
      wire.execute(bench::write);
      LoadReport report =
          Measurement.take("delivery", load.watchers(), load.timing(), wire, bench.meter);
      long deaf = bench.awaitEvents();
      return deaf == 0
          ? report
          : report.with(deaf, deaf + " watchers did not receive all puts within " + EVENT_TIMEOUT);
    }
  }

  /** Stops the puts, and returns how many watchers did not receive all of them in time. */
  private long awaitEvents() throws InterruptedException {
    wire.execute(() -> isEnough = true);
    wire.await(this::isOver, EVENT_TIMEOUT);
    return wire.run(this::deaf);
  }

  private boolean isOver() {
    return IntStream.range(0, isPutting.length).noneMatch(i -> isPutting[i]) && deaf() == 0;
  }

  private long deaf() {
    return streams.stream()
        .flatMap(stream -> stream.seen.values().stream())
        .filter(last -> IntStream.range(0, last.length).anyMatch(i -> last[i] < acknowledged[i]))
        .count();
  }

  private void watch(List<WireConnection> connections) {
    for (int round = 0; round < load.streams(); round++) {
      for (WireConnection connection : connections) {
        Stream stream = new Stream();
        WireCall call = connection.open(WATCH, stream);
        if (call != null) {
          stream.call = call;
          streams.add(stream);
        }
      }
    }
    byte[] create =
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
            .build()
            .toByteArray();
    for (int watcher = 0; watcher < load.watchers() && !streams.isEmpty(); watcher++) {
      WireCall call = streams.get(watcher % streams.size()).call;
      if (call != null) {
        call.send(create);
      }
    }
  }

  private void write() {
    beganNanos = System.nanoTime();
    if (load.putsPerSecond() > 0) {
      tick();
    } else {
      for (int chain = 0; chain < puts.length; chain++) {
        put(chain);
      }
    }
  }

  private void tick() {
    double due = (System.nanoTime() - beganNanos) / 1e9 * load.putsPerSecond();
    for (int chain = 0; chain < puts.length; chain++) {
      if (!isPutting[chain] && !isEnough && sent < due) {
        put(chain);
      }
    }
    wire.later(this::tick, TICK_MILLIS);
  }

  private void put(int chain) {
    isPutting[chain] = true;
    sent++;
    long number = ++puts[chain] * puts.length + chain;
    Stamp.write(value, number, System.nanoTime());
    writer.unary(
        PUT,
        PutRequest.newBuilder()
            .setKey(KEY)
            .setValue(ByteString.copyFrom(value))
            .build()
            .toByteArray(),
        failure -> {
          if (failure.isEmpty()) {
            acknowledged[chain] = number;
            goOn(chain);
          } else {
            meter.failed("a put failed: " + failure);
            unknown.add(number);
            wire.later(() -> goOn(chain), ClosedLoop.PAUSE_AFTER_ERROR_MILLIS);
          }
        });
  }

  private void goOn(int chain) {
    isPutting[chain] = false;
    if (load.putsPerSecond() == 0 && !isEnough) {
      put(chain);
    }
  }

  private boolean isUnknown(long number) {
    return !unknown.isEmpty() && unknown.contains(number);
  }

  /** The next number after this one that every watcher must see. */
  private long next(long number) {
    long next = number + puts.length;
    while (isUnknown(next)) {
      next += puts.length;
    }
    return next;
  }

  /** One stream of watchers, each of which must see every put, and those of a chain in order. */
  private final class Stream implements Receiver {
    private final Map<Long, long[]> seen = new HashMap<>();
    private final WatchMessage message = new WatchMessage();
    private @Nullable WireCall call;

    @Override
    public void message(ByteBuffer bytes) {
      message.read(bytes);
      if (message.isCreated()) {
        seen.put(message.watchId(), new long[puts.length]);
        created.countDown();
      }
      if (message.isCanceled()) {
        meter.failed("a watcher was cancelled");
      }
      long now = System.nanoTime();
      for (int i = 0; i < message.events(); i++) {
        int end = message.valueEnd(i);
        long[] last = seen.get(message.watchId());
        long number = Stamp.number(bytes, end);
        if (last != null && !isUnknown(number)) {
          int chain = (int) (number % puts.length);
          if (last[chain] != 0 && number != next(last[chain])) {
            meter.failed("put " + number + " came after " + last[chain]);
          }
          last[chain] = number;
        }
        meter.completed(now - Stamp.nanos(bytes, end));
      }
    }

    @Override
    public void ended(String failure) {
      call = null;
      meter.failed("a stream ended: " + failure);
    }
  }
}

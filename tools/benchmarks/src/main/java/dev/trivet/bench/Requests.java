package dev.trivet.bench;

import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.bench.wire.Receiver;
import dev.trivet.bench.wire.WireClient;
import dev.trivet.bench.wire.WireConnection;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;

/**
 * The outstanding requests of one run. Invariant: from {@code begin} until the wire is closed, each
 * client has one request in flight, or is backing off after an error.
 *
 * <p>Confined to the wire's thread, except for {@link #writeEachKey}, which waits for it.
 */
final class Requests {
  /** A call may fail synchronously, so an immediate retry would recurse and spin. */
  static final long PAUSE_AFTER_ERROR_MILLIS = 10;

  private static final int WRITERS = 64;
  private static final String PUT = KVGrpc.getPutMethod().getFullMethodName();
  private static final String RANGE = KVGrpc.getRangeMethod().getFullMethodName();

  private final KeyLoad load;
  private final WireClient wire;
  private final List<WireConnection> connections;
  private final SplittableRandom random = new SplittableRandom(1);
  private final Meter meter;

  Requests(KeyLoad load, WireClient wire, List<WireConnection> connections, Meter meter) {
    this.load = load;
    this.meter = meter;
    this.wire = wire;
    this.connections = List.copyOf(connections);
  }

  /** Puts every key once, so that reads find something; the first error ends it. */
  void writeEachKey() throws InterruptedException {
    Filling filling = new Filling(Math.min(WRITERS, load.keys()));
    var _ = wire.run(filling::begin);
    filling.running.await();
    if (!meter.firstError().isEmpty()) {
      throw ErrorCode.UNREACHABLE.exception("cannot write the keys to read: " + meter.firstError());
    }
  }

  /** Always returns true, because the wire needs a value. */
  boolean begin() {
    for (int client = 0; client < load.clients(); client++) {
      new Client(connections.get(client % connections.size())).next();
    }
    return true;
  }

  /** Each put has a new random value, so that a store cannot gain from compression. */
  private byte[] put(int key) {
    byte[] value = new byte[load.valueSizeBytes()];
    random.nextBytes(value);
    return PutRequest.newBuilder()
        .setKey(BenchKeys.numbered(key))
        .setValue(UnsafeByteOperations.unsafeWrap(value))
        .build()
        .toByteArray();
  }

  /** Sends the next request when a response arrives. */
  private final class Client implements Receiver {
    private final WireConnection connection;
    private long sentNanos;

    Client(WireConnection connection) {
      this.connection = connection;
    }

    void next() {
      int key = random.nextInt(load.keys());
      sentNanos = System.nanoTime();
      switch (load.op()) {
        case PUT -> connection.unary(PUT, put(key), this);
        case GET ->
            connection.unary(
                RANGE,
                RangeRequest.newBuilder().setKey(BenchKeys.numbered(key)).build().toByteArray(),
                this);
      }
    }

    @Override
    public void message(ByteBuffer message) {}

    @Override
    public void ended(String failure) {
      long nanos = System.nanoTime() - sentNanos;
      if (failure.isEmpty()) {
        meter.answered(nanos);
        next();
        return;
      }
      meter.failed(failure);
      wire.later(this::next, PAUSE_AFTER_ERROR_MILLIS);
    }
  }

  /** Writes all keys once. */
  private final class Filling {
    private final CountDownLatch running;
    private final int writers;
    private int nextKey;

    Filling(int writers) {
      this.writers = writers;
      this.running = new CountDownLatch(writers);
    }

    boolean begin() {
      for (int writer = 0; writer < writers; writer++) {
        next(connections.get(writer % connections.size()));
      }
      return true;
    }

    private void next(WireConnection connection) {
      if (nextKey == load.keys() || !meter.firstError().isEmpty()) {
        running.countDown();
        return;
      }
      connection.unary(
          PUT,
          put(nextKey++),
          new Receiver() {
            @Override
            public void message(ByteBuffer message) {}

            @Override
            public void ended(String failure) {
              if (!failure.isEmpty()) {
                meter.failed(failure);
              }
              next(connection);
            }
          });
    }
  }
}

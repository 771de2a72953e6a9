package dev.trivet.bench;

import com.google.protobuf.MessageLite;
import dev.trivet.bench.wire.Receiver;
import dev.trivet.bench.wire.WireClient;
import dev.trivet.bench.wire.WireConnection;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a number of calls outstanding: until they run out, each client has one in flight, or is
 * backing off after an error. It runs on the wire's thread, and another thread starts it and waits
 * for it.
 */
final class ClosedLoop {
  /** A call may fail synchronously, so an immediate retry would recurse and spin. */
  static final long PAUSE_AFTER_ERROR_MILLIS = 10;

  /** One request, whose response counts as this many operations. */
  record Call(String method, MessageLite request, int operations) {}

  /** Makes the calls, on the wire's thread. */
  interface Calls {
    /** The call that follows this many others; null if there are no more. */
    @Nullable Call after(long count);
  }

  private final WireClient wire;
  private final Meter meter;
  private final Calls calls;
  private final CountDownLatch running;
  private long sent;
  private volatile boolean isStopped;

  private ClosedLoop(WireClient wire, Meter meter, int clients, Calls calls) {
    this.wire = wire;
    this.meter = meter;
    this.calls = calls;
    this.running = new CountDownLatch(clients);
  }

  /** Spreads the clients evenly over the connections. */
  static ClosedLoop start(
      WireClient wire, List<WireConnection> connections, Meter meter, int clients, Calls calls)
      throws InterruptedException {
    ClosedLoop loop = new ClosedLoop(wire, meter, clients, calls);
    wire.execute(() -> {
      for (int client = 0; client < clients; client++) {
        loop.new Client(connections.get(client % connections.size())).next();
      }
    });
    return loop;
  }

  /** Waits until the calls have run out, and all have ended. */
  void await() throws InterruptedException {
    running.await();
  }

  /** Makes no more calls, and waits for those in flight. */
  void stop() throws InterruptedException {
    isStopped = true;
    await();
  }

  private final class Client implements Receiver {
    private final WireConnection connection;
    private int operations;
    private long sentNanos;

    Client(WireConnection connection) {
      this.connection = connection;
    }

    void next() {
      Call call = isStopped ? null : calls.after(sent++);
      if (call == null) {
        running.countDown();
        return;
      }
      byte[] request = call.request().toByteArray();
      operations = call.operations();
      sentNanos = System.nanoTime();
      connection.unary(call.method(), request, this);
    }

    @Override
    public void ended(String failure) {
      long nanos = System.nanoTime() - sentNanos;
      if (failure.isEmpty()) {
        for (int i = 0; i < operations; i++) {
          meter.completed(nanos);
        }
        next();
      } else {
        meter.failed(failure);
        wire.later(this::next, PAUSE_AFTER_ERROR_MILLIS);
      }
    }
  }
}

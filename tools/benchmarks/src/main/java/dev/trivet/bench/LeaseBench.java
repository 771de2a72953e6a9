package dev.trivet.bench;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import dev.trivet.bench.ClosedLoop.Call;
import dev.trivet.bench.wire.Access;
import dev.trivet.bench.wire.Receiver;
import dev.trivet.bench.wire.WireCall;
import dev.trivet.bench.wire.WireClient;
import dev.trivet.bench.wire.WireConnection;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LeaseKeepAliveRequest;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps leases alive as clients do: all leases of a connection share one stream, and each has at
 * most one renewal in flight. A response without a TTL counts as an error. The leases are granted
 * first and revoked at the end.
 *
 * <p>At a fixed rate, a renewal waits if no lease is free, and its latency counts from when it was
 * due. Otherwise a stall would only show in the few renewals in flight.
 */
public final class LeaseBench {
  private static final int TTL_SECONDS = 120;
  private static final long TICK_MILLIS = 2;
  private static final int MAX_IN_FLIGHT = 256;
  private static final String KEEP_ALIVE = LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName();
  private static final String GRANT = LeaseGrpc.getLeaseGrantMethod().getFullMethodName();
  private static final String REVOKE = LeaseGrpc.getLeaseRevokeMethod().getFullMethodName();

  private final LeaseLoad load;
  private final WireClient wire;
  private final List<WireConnection> connections;
  private final Meter meter = new Meter();
  private final long firstId;

  /** For each lease, when its renewal in flight was due. */
  private final long[] dueNanos;

  /**
   * At a fixed rate: leases with no renewal in flight, the least recently renewed first. Empty
   * while {@code sent < due}.
   */
  private final Queue<Integer> idle = new ArrayDeque<>();

  private final List<Stream> streams = new ArrayList<>();
  private final long beganNanos = System.nanoTime();

  /** At a fixed rate: how many renewals were due by the last tick, and how many were sent. */
  private long due;

  private long sent;

  private LeaseBench(LeaseLoad load, WireClient wire) {
    this.load = load;
    this.wire = wire;
    this.connections = wire.connect(load.endpoints(), load.connections());
    this.dueNanos = new long[load.leases()];
    this.firstId = new SplittableRandom().nextLong(1L << 40, 1L << 62);
  }

  /**
   * Runs the load and blocks until it is over.
   *
   * @throws dev.trivet.errors.TrivetException UNREACHABLE if leases cannot be granted or none was
   *     renewed
   */
  public static LoadReport run(LeaseLoad load, Access access) throws InterruptedException {
    try (WireClient wire = new WireClient(access)) {
      LeaseBench bench = new LeaseBench(load, wire);
      bench.each(GRANT, id -> LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL_SECONDS).build());
      if (!bench.meter.firstError().isEmpty()) {
        throw ErrorCode.UNREACHABLE.exception(
            "cannot grant the leases: " + bench.meter.firstError());
      }
      wire.execute(bench::begin);
      LoadReport report =
          Measurement.take("keepalive", load.leases(), load.timing(), wire, bench.meter);
      bench.each(REVOKE, id -> LeaseRevokeRequest.newBuilder().setID(id).build());
      return report;
    }
  }

  /** Makes one call for each lease's id, with a few hundred in flight at a time. */
  private void each(String method, LongFunction<MessageLite> request) throws InterruptedException {
    ClosedLoop.Calls calls =
        lease -> lease < load.leases() ? new Call(method, request.apply(firstId + lease), 1) : null;
    ClosedLoop.start(wire, connections, meter, MAX_IN_FLIGHT, calls).await();
  }

  private void begin() {
    for (WireConnection connection : connections) {
      Stream stream = new Stream();
      stream.call = connection.open(KEEP_ALIVE, stream);
      streams.add(stream);
    }
    for (int lease = 0; lease < load.leases(); lease++) {
      free(lease);
    }
    if (load.perSecond() > 0) {
      sent = dueByNow();
      tick();
    }
  }

  private long dueByNow() {
    return (long) ((System.nanoTime() - beganNanos) / 1e9 * load.perSecond());
  }

  /** Sends the renewals that are due, round-robin over the leases. */
  private void tick() {
    due = dueByNow();
    while (sent < due && !idle.isEmpty()) {
      renew(idle.remove(), System.nanoTime());
    }
    wire.later(this::tick, TICK_MILLIS);
  }

  /** Called when this lease has no renewal in flight. */
  private void free(int lease) {
    if (load.perSecond() == 0) {
      renew(lease, System.nanoTime());
    } else if (sent < due) {
      renew(lease, beganNanos + (long) (sent * 1e9 / load.perSecond()));
    } else {
      idle.add(lease);
    }
  }

  private void renew(int lease, long wasDueNanos) {
    sent++;
    WireCall call = streams.get(lease % streams.size()).call;
    if (call != null) {
      dueNanos[lease] = wasDueNanos;
      call.send(LeaseKeepAliveRequest.newBuilder().setID(firstId + lease).build().toByteArray());
    }
  }

  private void completed(long id, long ttlSeconds) {
    int lease = Math.toIntExact(id - firstId);
    if (ttlSeconds > 0) {
      meter.completed(System.nanoTime() - dueNanos[lease]);
    } else {
      meter.failed("lease " + id + " is gone");
    }
    free(lease);
  }

  /** One stream of renewals. */
  private final class Stream implements Receiver {
    private @Nullable WireCall call;

    @Override
    public void message(ByteBuffer message) {
      long id = 0;
      long ttlSeconds = 0;
      try {
        // Parsed by hand: a generated message would cost more than receiving it.
        CodedInputStream in = CodedInputStream.newInstance(message);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
          switch (tag >>> 3) {
            case 2 -> id = in.readInt64();
            case 3 -> ttlSeconds = in.readInt64();
            default -> in.skipField(tag);
          }
        }
      } catch (IOException e) {
        throw new IllegalStateException("failed to parse a response", e);
      }
      completed(id, ttlSeconds);
    }

    @Override
    public void ended(String failure) {
      call = null;
      meter.failed("a stream ended: " + failure);
    }
  }
}

package dev.trivet.bench;

import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.bench.ClosedLoop.Call;
import dev.trivet.bench.wire.Access;
import dev.trivet.bench.wire.WireClient;
import dev.trivet.bench.wire.WireConnection;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Measures an etcd v3 key space under a constant number of outstanding requests: each response
 * triggers a new request, all on one thread. Latency runs from send to response. In such a closed
 * loop a stall affects few operations, so check the maximum too.
 */
public final class KeyBench {
  private static final int WRITERS = 64;
  private static final String PUT = KVGrpc.getPutMethod().getFullMethodName();
  private static final String RANGE = KVGrpc.getRangeMethod().getFullMethodName();

  private final KeyLoad load;
  private final SplittableRandom random = new SplittableRandom(1);
  private final Meter meter = new Meter();

  private KeyBench(KeyLoad load) {
    this.load = load;
  }

  /**
   * Runs the load and blocks until it is over. For {@link KeyLoad.Op#GET} all keys are written
   * first.
   *
   * @throws dev.trivet.errors.TrivetException UNREACHABLE if not one request succeeded
   */
  public static LoadReport run(KeyLoad load, Access access) throws InterruptedException {
    try (WireClient wire = new WireClient(access)) {
      return new KeyBench(load).run(wire);
    }
  }

  private LoadReport run(WireClient wire) throws InterruptedException {
    List<WireConnection> connections = wire.connect(load.endpoints(), load.connections());
    if (load.op() == KeyLoad.Op.GET) {
      ClosedLoop.start(wire, connections, meter, WRITERS, this::fill).await();
      if (!meter.firstError().isEmpty()) {
        throw ErrorCode.UNREACHABLE.exception(
            "cannot write the keys to read: " + meter.firstError());
      }
    }
    var _ = ClosedLoop.start(wire, connections, meter, load.clients(), _ -> anyCall());
    return Measurement.take(
        load.op().name().toLowerCase(Locale.ROOT), load.clients(), load.timing(), wire, meter);
  }

  /** Puts every key once, so that reads find something; the first error ends it. */
  private @Nullable Call fill(long key) {
    return key < load.keys() && meter.firstError().isEmpty() ? put((int) key) : null;
  }

  private Call anyCall() {
    int key = random.nextInt(load.keys());
    return switch (load.op()) {
      case PUT -> put(key);
      case GET ->
          new Call(RANGE, RangeRequest.newBuilder().setKey(BenchKeys.numbered(key)).build(), 1);
    };
  }

  /** Each put has a new random value, so that a store cannot gain from compression. */
  private Call put(int key) {
    byte[] value = new byte[load.valueSizeBytes()];
    random.nextBytes(value);
    PutRequest.Builder put = PutRequest.newBuilder().setKey(BenchKeys.numbered(key));
    return new Call(PUT, put.setValue(UnsafeByteOperations.unsafeWrap(value)).build(), 1);
  }
}

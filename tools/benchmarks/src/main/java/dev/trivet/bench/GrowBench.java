package dev.trivet.bench;

import com.google.protobuf.ByteString;
import dev.trivet.bench.ClosedLoop.Call;
import dev.trivet.bench.wire.Access;
import dev.trivet.bench.wire.WireClient;
import dev.trivet.bench.wire.WireConnection;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes 64-byte keys in random order. At each power of ten it measures one client's gets and puts
 * of existing keys, whose cost should not depend on the store's size.
 */
public final class GrowBench {
  private static final String PUT = KVGrpc.getPutMethod().getFullMethodName();
  private static final String TXN = KVGrpc.getTxnMethod().getFullMethodName();
  private static final String RANGE = KVGrpc.getRangeMethod().getFullMethodName();
  private static final int FIRST_STOP = 1_000;

  private final GrowLoad load;
  private final WireClient wire;
  private final List<WireConnection> connections;
  private final Meter meter = new Meter();
  private final SplittableRandom random = new SplittableRandom(1);
  private final byte[] value;

  private GrowBench(GrowLoad load, WireClient wire) {
    this.load = load;
    this.wire = wire;
    this.connections = wire.connect(load.endpoints(), load.connections());
    this.value = new byte[load.valueSizeBytes()];
  }

  /**
   * Runs the load and blocks until it is over.
   *
   * @param results given a report of the loading, of gets and of puts at each stop; the clients of
   *     each are the number of keys
   * @throws dev.trivet.errors.TrivetException UNREACHABLE when a put fails while the space grows
   */
  public static void run(GrowLoad load, Access access, Consumer<LoadReport> results)
      throws InterruptedException {
    try (WireClient wire = new WireClient(access)) {
      GrowBench bench = new GrowBench(load, wire);
      int present = 0;
      for (long stop = FIRST_STOP; present < load.keys(); stop *= 10) {
        int keys = (int) Math.min(stop, load.keys());
        results.accept(bench.load(present, keys));
        results.accept(bench.probe("get", keys));
        results.accept(bench.probe("put", keys));
        present = keys;
      }
    }
  }

  private LoadReport load(int from, int to) throws InterruptedException {
    Measurement measurement = new Measurement(load.probe().pids());
    wire.execute(meter::start);
    ClosedLoop.start(
            wire,
            connections,
            meter,
            load.writers(),
            count -> grow(from + count * load.putsPerRequest(), to))
        .await();
    wire.execute(meter::stop);
    LoadReport report = measurement.end("load", to, meter);
    if (report.errors() > 0) {
      throw ErrorCode.UNREACHABLE.exception("a put failed: " + report.firstError());
    }
    return report;
  }

  /** A failure stops the loading, because keys would be missing. */
  private @Nullable Call grow(long first, int end) {
    if (first >= end || meter.errors() > 0) {
      return null;
    }
    if (load.putsPerRequest() == 1) {
      return new Call(PUT, put((int) first), 1);
    }
    TxnRequest.Builder all = TxnRequest.newBuilder();
    for (int number = (int) first;
        number < Math.min(end, first + load.putsPerRequest());
        number++) {
      all.addSuccess(RequestOp.newBuilder().setRequestPut(put(number)));
    }
    return new Call(TXN, all.build(), all.getSuccessCount());
  }

  private LoadReport probe(String op, int keys) throws InterruptedException {
    ClosedLoop.Calls calls =
        op.equals("put")
            ? _ -> new Call(PUT, put(random.nextInt(keys)), 1)
            : _ -> new Call(RANGE, get(random.nextInt(keys)), 1);
    ClosedLoop loop = ClosedLoop.start(wire, connections, meter, 1, calls);
    LoadReport report = Measurement.take(op, keys, load.probe(), wire, meter);
    loop.stop();
    return report;
  }

  /** Digests numbers into keys, so that consecutive writes are not adjacent in key order. */
  private static ByteString key(int number) {
    long mixed = number * 0x9E3779B97F4A7C15L;
    mixed = (mixed ^ (mixed >>> 32)) * 0xD6E8FEB86659FD93L;
    return ByteString.copyFromUtf8(
        "bench/grow/%016x/%036d".formatted(mixed ^ (mixed >>> 32), number));
  }

  private PutRequest put(int number) {
    random.nextBytes(value);
    return PutRequest.newBuilder().setKey(key(number)).setValue(ByteString.copyFrom(value)).build();
  }

  private static RangeRequest get(int number) {
    return RangeRequest.newBuilder().setKey(key(number)).build();
  }
}

package dev.trivet.chaos.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.Leaders;
import dev.trivet.chaos.control.Verdict;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Partitions or pauses the leader, writes through its successor, and reads from the old leader. The
 * read may fail, wait or return the new value, but never an older one.
 *
 * <p>The reader talks only to the old leader and keeps a read in flight throughout the fault. Exits
 * with 7 if a read was stale, and also if no other node became leader or no read that could have
 * been stale got a response.
 */
public final class StaleReads {
  private static final Duration READY = Duration.ofSeconds(60);
  private static final Duration SUCCESSION = Duration.ofSeconds(10);
  private static final int READS_AFTER = 10;
  private static final long READ_MILLIS = 400;
  private static final long WRITE_PAUSE_NANOS = 20_000_000;
  private static final ByteString KEY = ByteString.copyFromUtf8("stale");

  private final LocalCluster cluster;
  private final Path net;
  private final List<String> broken = new ArrayList<>();

  /** The last acknowledged value; a read that begins after it was set must not see less. */
  private volatile long acknowledged;

  /**
   * The value that a paused leader's successor wrote. The reads that matter are those at the old
   * leader that start after it was acknowledged. {@link Long#MAX_VALUE} until then.
   */
  private volatile long written = Long.MAX_VALUE;

  private long judged;
  private volatile boolean isReading;
  private long answered;
  private long rejected;

  StaleReads(LocalCluster cluster, Path net) {
    this.cluster = cluster;
    this.net = net;
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Descendants.endWithThisProcess();
    if (arguments.length != 2) {
      System.err.println("usage: trivet chaos stale-reads ROUNDS DIR");
      System.exit(2);
    }
    Path directory = Files.createDirectories(Path.of(arguments[1]));
    List<String> broken;
    try (LocalCluster cluster = LocalCluster.onHosts(directory, 3, List.of())) {
      cluster.startAll();
      cluster.awaitReady(READY);
      broken =
          new StaleReads(cluster, Path.of("chaos-tests/faults/net"))
              .run(Integer.parseInt(arguments[0]));
    }
    Verdict.end(broken);
  }

  List<String> run(int rounds) throws IOException, InterruptedException {
    for (int round = 1; round <= rounds; round++) {
      boolean isPause = round % 2 == 0;
      NodeProcess old =
          Waiting.untilPresent("a leader", READY, () -> Leaders.among(cluster.nodes()));
      List<NodeProcess> others =
          cluster.nodes().stream().filter(other -> !other.equals(old)).toList();
      try (TrivetClient writer =
              Clusters.connect(others.stream().map(NodeProcess::endpoint).toList());
          TrivetClient reader = Clusters.connect(List.of(old.endpoint()))) {
        write(writer);
        read(reader);
        answered = 0;
        rejected = 0;
        isReading = true;
        Thread reading = Thread.ofVirtual().start(() -> readOn(reader));
        if (isPause) {
          old.pause();
        } else {
          net("cut", old.name());
        }
        write(writer);
        if (isPause) {
          written = acknowledged;
          old.resume();
        }
        if (!Waiting.comes(SUCCESSION, () -> Leaders.among(others).isPresent())) {
          complain("round %d: nobody leads in place of %s".formatted(round, old.name()));
        }
        for (int i = 0; i < READS_AFTER; i++) {
          read(reader);
        }
        if (!isPause) {
          net("heal");
        }
        isReading = false;
        reading.join();
        written = Long.MAX_VALUE;
      }
      System.out.printf(
          "round %d: old leader %s %s; reads there: %d answered, %d refused, %d stale so far%n",
          round, old.name(), isPause ? "paused" : "cut off", answered, rejected, broken.size());
      cluster.awaitReady(READY);
    }
    if (rounds > 1 && judged == 0) {
      broken.add("no paused leader answered a read that began after the next write");
    }
    return broken;
  }

  /** Retries until the write is acknowledged, because at first there is no leader. */
  private void write(TrivetClient writer) {
    long next = acknowledged + 1;
    while (true) {
      try {
        writer.keys().put(KEY, ByteString.copyFromUtf8(Long.toString(next)));
        acknowledged = next;
        return;
      } catch (TrivetException _) {
        // A retry is safe whatever the outcome was, because the value is the same.
        pause();
      }
    }
  }

  private static void pause() {
    LockSupport.parkNanos(WRITE_PAUSE_NANOS);
  }

  private void readOn(TrivetClient reader) {
    while (isReading) {
      read(reader);
    }
  }

  private void read(TrivetClient reader) {
    long atLeast = acknowledged;
    RangeResponse found;
    try {
      found =
          KVGrpc.newBlockingStub(reader.channel())
              .withDeadlineAfter(READ_MILLIS, TimeUnit.MILLISECONDS)
              .range(RangeRequest.newBuilder().setKey(KEY).build());
    } catch (StatusRuntimeException _) {
      count(false, false, "");
      return;
    }
    long value =
        found.getCount() == 0 ? 0 : Long.parseLong(found.getKvs(0).getValue().toString(UTF_8));
    count(
        true,
        atLeast >= written,
        value < atLeast ? "read %d after %d was acknowledged".formatted(value, atLeast) : "");
  }

  private synchronized void complain(String violation) {
    broken.add(violation);
  }

  private synchronized void count(boolean hasResponse, boolean isJudged, String violation) {
    if (isJudged) {
      judged++;
    }
    if (hasResponse) {
      answered++;
    } else {
      rejected++;
    }
    if (!violation.isEmpty()) {
      broken.add(violation);
    }
  }

  private void net(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(net.toString());
    command.addAll(List.of(arguments));
    int code = new ProcessBuilder(command).inheritIO().start().waitFor();
    if (code != 0) {
      throw new IOException(command + " ended with " + code);
    }
  }
}

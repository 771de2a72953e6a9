package dev.trivet.chaos.bench;

import dev.trivet.bench.KeyBench;
import dev.trivet.bench.KeyLoad;
import dev.trivet.bench.LeaseBench;
import dev.trivet.bench.LeaseLoad;
import dev.trivet.bench.LoadReport;
import dev.trivet.bench.Timing;
import dev.trivet.bench.WatchBench;
import dev.trivet.bench.WatchLoad;
import dev.trivet.bench.wire.Access;
import java.util.List;
import java.util.stream.Stream;

/**
 * One row of the table.
 *
 * @param load what clients do
 * @param clients requests outstanding, watchers or leases
 * @param target the nodes that get the requests
 */
record Task(Load load, int clients, Target target) {
  private static final int VALUE_BYTES = 256;
  private static final int KEYS = 10_000;
  private static final int CROWD = 1_000;

  /** Of watchers and leases, to each endpoint. */
  private static final int CONNECTIONS = 4;

  /** A single client uses one node, and its rate depends on whether that one leads. */
  enum Target {
    ALL(""),
    LEADER(" at the leader"),
    FOLLOWER(" at a follower");

    private final String suffix;

    Target(String suffix) {
      this.suffix = suffix;
    }

    static Stream<Target> of(int clients) {
      return clients == 1 ? Stream.of(LEADER, FOLLOWER) : Stream.of(ALL);
    }

    List<String> select(List<String> endpoints, String leader) {
      return switch (this) {
        case ALL -> endpoints;
        case LEADER -> List.of(leader);
        case FOLLOWER -> endpoints.stream().filter(each -> !each.equals(leader)).toList();
      };
    }
  }

  /** What clients do. Names are those of the command line. */
  enum Load {
    PUT,
    GET,
    /** One writer; what counts is the delivery of an event to a watcher. */
    WATCH,
    /** What counts is the renewal of a lease. */
    LEASE;

    /**
     * The rows of this load.
     *
     * @param clients of puts and gets
     */
    Stream<Task> tasks(List<Integer> clients) {
      return switch (this) {
        case PUT, GET ->
            clients.stream()
                .flatMap(count -> Target.of(count).map(to -> new Task(this, count, to)));
        case WATCH, LEASE -> Stream.of(new Task(this, CROWD, Target.ALL));
      };
    }
  }

  String describeClients() {
    return clients + target.suffix;
  }

  /** Loads these nodes, and blocks until it is over. */
  LoadReport run(List<String> endpoints, Timing timing) throws InterruptedException {
    return switch (load) {
      case PUT -> keys(KeyLoad.Op.PUT, endpoints, timing);
      case GET -> keys(KeyLoad.Op.GET, endpoints, timing);
      case WATCH ->
          WatchBench.run(
              new WatchLoad(endpoints, CONNECTIONS, 1, clients, 1, 0, VALUE_BYTES, timing),
              Access.OPEN);
      case LEASE ->
          LeaseBench.run(new LeaseLoad(endpoints, CONNECTIONS, clients, 0, timing), Access.OPEN);
    };
  }

  private LoadReport keys(KeyLoad.Op op, List<String> endpoints, Timing timing)
      throws InterruptedException {
    return KeyBench.run(
        new KeyLoad(endpoints, 1, op, clients, VALUE_BYTES, KEYS, timing), Access.OPEN);
  }
}

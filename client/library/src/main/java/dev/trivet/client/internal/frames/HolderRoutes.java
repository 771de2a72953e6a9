package dev.trivet.client.internal.frames;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.client.internal.threads.BackgroundThreads;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.RangeRead;
import dev.trivet.proto.layout.HolderAddress;
import dev.trivet.proto.layout.HolderMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The endpoints of each partition's holders, in a cluster with a layout. They are refreshed in the
 * background while they are used. Only endpoints at which this client has reached the member are
 * listed, so an address behind NAT delays no read. Thread-safe.
 */
final class HolderRoutes {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration PERIOD = Duration.ofSeconds(10);

  private final FrameClient client;
  private final AtomicBoolean isRefreshing = new AtomicBoolean();
  private volatile long dueNanos = System.nanoTime();
  private volatile List<Route> routes = List.of();

  /** The member that responded at each endpoint. Confined to the running refresh. */
  private final Map<String, String> incarnations = new HashMap<>();

  private record Route(String endpoint, BitSet partitions) {}

  HolderRoutes(FrameClient client) {
    this.client = client;
  }

  /**
   * Empty if none is known. Does not block.
   *
   * @param source the endpoint to ask if a refresh is due
   */
  List<String> holders(int partition, String source) {
    if (System.nanoTime() - dueNanos >= 0 && isRefreshing.compareAndSet(false, true)) {
      BackgroundThreads.named("trivet-holders").start(() -> refresh(source));
    }
    return isEmpty()
        ? List.of()
        : routes.stream()
            .filter(route -> route.partitions().get(partition))
            .map(Route::endpoint)
            .toList();
  }

  boolean isEmpty() {
    return routes.isEmpty();
  }

  private void refresh(String source) {
    try (FrameConnection connection = client.connect(source, TIMEOUT)) {
      HolderMap map = HolderMap.parseFrom(connection.call(RangeRead.READ_HOLDERS, TIMEOUT));
      incarnations.put(source, connection.incarnation());
      routes = map.getMembersCount() == 0 ? List.of() : routesOf(map);
    } catch (TrivetException | InvalidProtocolBufferException e) {
      // The node is down. Outdated routes cost only a second hop.
    } finally {
      dueNanos = System.nanoTime() + PERIOD.toNanos();
      isRefreshing.set(false);
    }
  }

  private List<Route> routesOf(HolderMap map) {
    Map<String, BitSet> shares = new HashMap<>();
    Set<String> endpoints = new LinkedHashSet<>(client.endpoints());
    for (HolderAddress member : map.getMembersList()) {
      shares.put(member.getIncarnation(), BitSet.valueOf(member.getPartitions().toByteArray()));
      endpoints.add(member.getClientAddress());
    }
    incarnations.keySet().retainAll(endpoints);
    incarnations.values().retainAll(shares.keySet());
    List<Route> found = new ArrayList<>();
    for (String endpoint : endpoints) {
      BitSet share = shares.get(incarnations.computeIfAbsent(endpoint, this::identify));
      if (share != null) {
        found.add(new Route(endpoint, share));
      }
    }
    return List.copyOf(found);
  }

  /** Empty if no node responds. */
  private String identify(String endpoint) {
    try (FrameConnection connection = client.connect(endpoint, TIMEOUT)) {
      return connection.incarnation();
    } catch (TrivetException e) {
      return "";
    }
  }
}

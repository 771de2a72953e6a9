package dev.trivet.extents.placement;

import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.ExtentStatRequest;
import dev.trivet.proto.peer.ExtentStatResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The free space of the reachable members. Each is polled on demand and on its own, so one that
 * hangs delays no other. Thread-safe; only {@link #measure} blocks.
 */
final class MemberCapacities {
  private static final long MIN_PERIOD_MILLIS = 100;
  private static final long MAX_PERIOD_MILLIS = 900;

  /** A member is polled again before writes at this rate could fill it. */
  private static final long FILL_BYTES_PER_MILLI = 1 << 20;

  private static final ExtentStatRequest REQUEST =
      ExtentStatRequest.newBuilder().setWithRoom(true).build();

  private final PeerNetwork network;
  private final Supplier<ExtentCapacity> own;
  private final Map<String, Long> dueNanos = new HashMap<>();
  private final Map<String, CompletableFuture<Void>> inFlight = new HashMap<>();
  private volatile Map<String, ExtentCapacity> rooms = Map.of();
  private final Set<String> down = ConcurrentHashMap.newKeySet();

  MemberCapacities(PeerNetwork network, Supplier<ExtentCapacity> own) {
    this.network = network;
    this.own = own;
  }

  /** Starts the polls that are due, and returns the latest results by name. */
  synchronized Map<String, ExtentCapacity> poll() {
    String self = network.self().name();
    List<Member> others = network.others();
    if (isDue(self)) {
      Set<String> names = others.stream().map(Member::name).collect(Collectors.toSet());
      dueNanos.keySet().retainAll(names);
      down.retainAll(names);
      record(self, own.get());
    }
    inFlight.values().removeIf(CompletableFuture::isDone);
    for (Member other : others) {
      if (isDue(other.name()) && !inFlight.containsKey(other.name())) {
        CompletableFuture<Void> call =
            PeerStats.call(network, other, REQUEST)
                .thenAccept(response ->
                    record(other.name(), response.map(MemberCapacities::roomOf).orElse(null)));
        inFlight.put(other.name(), call);
      }
    }
    return rooms;
  }

  /** Like {@link #poll}, but waits for the members that are not known to be down. */
  Map<String, ExtentCapacity> measure() {
    List<CompletableFuture<Void>> awaited = new ArrayList<>();
    synchronized (this) {
      var _ = poll();
      inFlight.forEach((name, call) -> {
        if (!isDown(name)) {
          awaited.add(call);
        }
      });
    }
    // Every call has a deadline.
    awaited.forEach(CompletableFuture::join);
    return rooms;
  }

  /** Whether the member's last poll failed. */
  boolean isDown(String name) {
    return down.contains(name);
  }

  private boolean isDue(String name) {
    Long due = dueNanos.get(name);
    return due == null || System.nanoTime() - due >= 0;
  }

  private synchronized void record(String name, @Nullable ExtentCapacity room) {
    long periodMillis =
        room == null || room.aboveSoftLimit() <= 0
            ? MAX_PERIOD_MILLIS
            : Math.clamp(
                room.aboveSoftLimit() / FILL_BYTES_PER_MILLI, MIN_PERIOD_MILLIS, MAX_PERIOD_MILLIS);
    dueNanos.put(name, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(periodMillis));
    Map<String, ExtentCapacity> next = new HashMap<>(rooms);
    next.keySet().retainAll(dueNanos.keySet());
    if (room == null) {
      next.remove(name);
      down.add(name);
    } else {
      next.put(name, room);
      down.remove(name);
    }
    rooms = Map.copyOf(next);
  }

  private static ExtentCapacity roomOf(ExtentStatResponse response) {
    return new ExtentCapacity(
        response.getDiskTotalBytes(),
        response.getAboveSoftLimitBytes(),
        response.getAboveHardLimitBytes());
  }
}

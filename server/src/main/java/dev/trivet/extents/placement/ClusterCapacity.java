package dev.trivet.extents.placement;

import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The partitions that can take uploads, and their combined space, for one layout and one
 * measurement of the members. A partition has as much room as its fullest reachable destination.
 * Immutable.
 */
final class ClusterCapacity {
  /**
   * Members with less than this part of their disk left are used last, so that rows keep fitting.
   */
  private static final int HEADROOM_DIVISOR = 50;

  private final Layout layout;
  private final Map<String, ExtentCapacity> rooms;
  private final List<Candidate> candidates;
  private final ExtentCapacity sum;

  /**
   * A partition and the state of its destinations.
   *
   * @param roomBytes above the soft limit
   * @param ampleBytes above the headroom
   */
  record Candidate(Partition partition, boolean isComplete, long roomBytes, long ampleBytes) {}

  /**
   * @param rooms of the reachable members, by name
   */
  ClusterCapacity(Layout layout, Map<String, ExtentCapacity> rooms) {
    this.layout = layout;
    this.rooms = rooms;
    List<Partition> writable =
        layout.partitions().stream().filter(each -> each.isQuorum(rooms.keySet())).toList();
    // Without any quorum, uploads must fail for that reason and not for lack of space.
    List<Partition> usable = writable.isEmpty() ? layout.partitions() : writable;
    this.candidates = usable.stream().map(this::candidate).toList();
    this.sum = sum(usable);
  }

  boolean isFor(Layout otherLayout, Map<String, ExtentCapacity> otherRooms) {
    return layout.version() == otherLayout.version() && rooms.equals(otherRooms);
  }

  /**
   * The cluster's space, for one copy of the data. Its hard limit is that of the fullest member,
   * because all store every row.
   */
  ExtentCapacity sum() {
    return sum;
  }

  /** Picks uniformly among the best partitions for an extent of at least this size. */
  Candidate choose(long sizeBytes, RandomGenerator random) {
    List<Predicate<Candidate>> preferences =
        List.of(
            each -> each.isComplete() && each.ampleBytes() > sizeBytes,
            each -> each.isComplete() && each.roomBytes() > sizeBytes,
            each -> each.roomBytes() > sizeBytes);
    for (Predicate<Candidate> preference : preferences) {
      List<Candidate> found = candidates.stream().filter(preference).toList();
      if (!found.isEmpty()) {
        return found.get(random.nextInt(found.size()));
      }
    }
    // Data that mounts have accepted, and the cleaner's copies, may go below the soft limit.
    long most = candidates.stream().mapToLong(Candidate::roomBytes).max().orElseThrow();
    List<Candidate> emptiest =
        candidates.stream().filter(each -> each.roomBytes() == most).toList();
    return emptiest.get(random.nextInt(emptiest.size()));
  }

  private Candidate candidate(Partition partition) {
    boolean isComplete = true;
    long roomBytes = Long.MAX_VALUE;
    long ampleBytes = Long.MAX_VALUE;
    for (String name : partition.destinations()) {
      ExtentCapacity room = rooms.get(name);
      if (room == null) {
        // A holder that is being replaced is not needed for three copies.
        isComplete &= name.equals(partition.outgoing());
      } else {
        roomBytes = Math.min(roomBytes, room.aboveSoftLimit());
        ampleBytes =
            Math.min(ampleBytes, room.aboveSoftLimit() - room.totalBytes() / HEADROOM_DIVISOR);
      }
    }
    return new Candidate(partition, isComplete, roomBytes, ampleBytes);
  }

  private ExtentCapacity sum(List<Partition> usable) {
    Map<String, Double> sizes = new HashMap<>();
    layout
        .members()
        .forEach(member -> sizes.put(member.getName(), (double) member.getCapacityBytes()));
    Map<String, Double> free = new HashMap<>();
    rooms.forEach((name, room) -> {
      sizes.put(name, (double) room.totalBytes());
      free.put(name, (double) room.aboveSoftLimit());
    });
    ExtentCapacity fullest =
        Collections.min(rooms.values(), Comparator.comparingLong(ExtentCapacity::aboveHardLimit));
    long available;
    if (fullest.aboveHardLimit() < -fullest.aboveSoftLimit()) {
      // Rows have taken half of the margin between its limits. The rest is for what mounts have
      // accepted.
      available = 0;
    } else if (usable.stream()
        .flatMap(each -> each.destinations().stream())
        .noneMatch(rooms::containsKey)) {
      available = fullest.aboveSoftLimit();
    } else {
      available = fill(usable.stream().map(Partition::destinations), free);
    }
    return new ExtentCapacity(
        fill(layout.partitions().stream().map(Partition::holders), sizes),
        available,
        fullest.aboveHardLimit());
  }

  /**
   * How many bytes fit if they are spread evenly over the partitions that have no full member, as
   * uploads are.
   *
   * @param left each member's bytes, which this uses up; an absent member sets no limit
   */
  private static long fill(Stream<List<String>> partitions, Map<String, Double> left) {
    Map<List<String>, Long> open =
        partitions.collect(
            Collectors.groupingBy(names -> names, HashMap::new, Collectors.counting()));
    open.keySet().removeIf(names -> names.stream().noneMatch(left::containsKey));
    double stored = 0;
    while (!open.isEmpty()) {
      Map<String, Long> shares = new HashMap<>();
      open.forEach((names, count) -> names.forEach(name -> shares.merge(name, count, Long::sum)));
      Map<String, Double> perPartition = new HashMap<>();
      shares.forEach((name, count) ->
          perPartition.put(name, left.getOrDefault(name, Double.POSITIVE_INFINITY) / count));
      Map.Entry<String, Double> firstFull =
          Collections.min(perPartition.entrySet(), Map.Entry.comparingByValue());
      double step = Math.max(0, firstFull.getValue());
      stored += step * open.values().stream().mapToLong(Long::longValue).sum();
      left.replaceAll((name, bytes) -> bytes - step * shares.getOrDefault(name, 0L));
      open.keySet().removeIf(names -> names.contains(firstFull.getKey()));
    }
    return Math.round(stored);
  }
}

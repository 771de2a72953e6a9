package dev.trivet.extents.placement;

import com.google.protobuf.ByteString;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.layout.HolderMap;
import dev.trivet.proto.peer.ExtentStatRequest;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * This node's view of which members store which extents. Without a layout, all store everything.
 * Thread-safe.
 */
public final class Placement {
  private final Store store;
  private final PeerNetwork network;
  private final MemberCapacities rooms;
  private final Set<Pin> pins = new HashSet<>();

  /** The newest layout that was read. Written under this object's lock. */
  private volatile @Nullable Layout latest;

  private volatile @Nullable ClusterCapacity lastRoom;

  /**
   * Where a new extent goes.
   *
   * @param partition null without a layout
   * @param roomBytes what its fullest destination has left
   */
  public record Target(ExtentId id, @Nullable Partition partition, long roomBytes) {
    public boolean includes(Member member) {
      return partition == null || partition.isStoredBy(member.name());
    }
  }

  /**
   * Keeps {@link #oldestUploadEpoch} from rising until it is closed, which may be done repeatedly.
   */
  public final class Pin implements AutoCloseable {
    private final long epoch = epochOf(latest);

    private Pin() {}

    @Override
    public void close() {
      synchronized (Placement.this) {
        pins.remove(this);
      }
    }
  }

  /**
   * @param ownRoom measures this node's disk
   */
  public Placement(Store store, PeerNetwork network, Supplier<ExtentCapacity> ownRoom) {
    this.store = store;
    this.network = network;
    this.rooms = new MemberCapacities(network, ownRoom);
  }

  public Store store() {
    return store;
  }

  public PeerNetwork network() {
    return network;
  }

  /** The layout that this node has applied; null if there is none. */
  public @Nullable Layout layout() {
    Layout read;
    try (ReadView view = store.view()) {
      read = Layout.in(view, latest);
    }
    if (read != null) {
      remember(read);
    }
    return read;
  }

  private synchronized void remember(Layout read) {
    Layout known = latest;
    if (known == null || known.version() < read.version()) {
      latest = read;
    }
  }

  /**
   * Reads the layout and polls the members. To be called every second, so that no request has to
   * wait for that.
   */
  public void refresh() {
    if (layout() != null) {
      var _ = rooms.poll();
    }
  }

  /**
   * Chooses a new extent's id and destinations, from one version of the layout.
   *
   * @param sizeBytes 0 if it is not known
   */
  public Target choose(long sizeBytes, RandomGenerator random) {
    Layout layout = layout();
    if (layout == null) {
      return new Target(new ExtentId(random.nextLong(), random.nextLong()), null, Long.MAX_VALUE);
    }
    ClusterCapacity.Candidate chosen = roomIn(layout).choose(sizeBytes, random);
    return new Target(
        layout.newId(chosen.partition().number(), random.nextLong(), random.nextLong()),
        chosen.partition(),
        chosen.roomBytes());
  }

  /** The cluster's space; null without a layout. Neither blocks nor reads the store. */
  public @Nullable ExtentCapacity clusterRoom() {
    Layout layout = latest;
    return layout == null ? null : roomIn(layout).sum();
  }

  /** The space of the fullest reachable member. Waits for the polls that are due. */
  public ExtentCapacity fullestRoom() {
    // A disk that cannot be measured has no size.
    return rooms.measure().values().stream()
        .filter(room -> room.totalBytes() != 0)
        .min(Comparator.comparingLong(ExtentCapacity::aboveSoftLimit))
        .orElse(new ExtentCapacity(0, Long.MAX_VALUE, Long.MAX_VALUE));
  }

  /** The extents of which another reachable member has set its copy aside. Blocks. */
  public List<ExtentId> damagedElsewhere() {
    // Without a layout, nothing else may have noticed that a member is back.
    var _ = rooms.measure();
    ExtentStatRequest request = ExtentStatRequest.newBuilder().setWithDamaged(true).build();
    return PeerStats.callAll(network, reachable(), request).stream()
        .flatMap(response -> response.getDamagedIdsList().stream())
        .map(ExtentId::of)
        .toList();
  }

  private ClusterCapacity roomIn(Layout layout) {
    Map<String, ExtentCapacity> measured = rooms.poll();
    ClusterCapacity room = lastRoom;
    if (room == null || !room.isFor(layout, measured)) {
      room = new ClusterCapacity(layout, measured);
      lastRoom = room;
    }
    return room;
  }

  /**
   * All other members, in the order in which to ask them for an extent: holders first, and those
   * that are down last. The order differs by extent, to spread the load. Leaves out those that are
   * down and {@linkplain #isReplaced replaced}.
   */
  public List<Member> sources(ExtentId id) {
    List<Member> sources = new ArrayList<>(network.others());
    Collections.rotate(sources, (int) -((id.low() >>> 1) % Math.max(1, sources.size())));
    Layout layout = latest;
    if (layout != null) {
      Partition partition = layout.partition(id.partition());
      List<Member> up = reachable();
      sources.removeIf(member -> !up.contains(member) && layout.isReplaced(member.name()));
      sources.sort(
          Comparator.comparing((Member member) -> !up.contains(member))
              .thenComparing(member -> !partition.holders().contains(member.name()))
              .thenComparing(member -> !partition.isStoredBy(member.name())));
    }
    return sources;
  }

  /** The other members that hold a partition and are not known to be down. */
  public List<Member> reachableHolders(Partition partition) {
    return reachable().stream()
        .filter(member -> partition.holders().contains(member.name()))
        .toList();
  }

  private List<Member> reachable() {
    return network.others().stream().filter(member -> !rooms.isDown(member.name())).toList();
  }

  /**
   * The numbers of the partitions that this node holds, without those that it is still receiving.
   */
  public BitSet heldPartitions() {
    return heldBy(network.self(), layout());
  }

  /** For clients; empty without a layout. Does not read the store. */
  public HolderMap holderMap() {
    Layout layout = latest;
    HolderMap.Builder map = HolderMap.newBuilder();
    if (layout != null) {
      for (Member member :
          Stream.concat(Stream.of(network.self()), reachable().stream()).toList()) {
        map.addMembersBuilder()
            .setIncarnation(member.incarnation())
            .setClientAddress(member.clientAddress())
            .setPartitions(ByteString.copyFrom(heldBy(member, layout).toByteArray()));
      }
    }
    return map.build();
  }

  private static BitSet heldBy(Member member, @Nullable Layout layout) {
    BitSet held = new BitSet();
    for (int number = 0; number < Layout.PARTITIONS; number++) {
      held.set(
          number, layout == null || layout.partition(number).holders().contains(member.name()));
    }
    return held;
  }

  /** Whether others have taken over all of a member's copies. Does not read the store. */
  public boolean isReplaced(String name) {
    Layout layout = latest;
    return layout != null && layout.isReplaced(name);
  }

  /** Whether this node holds an extent's partition, and is not just receiving it. */
  public boolean isHolderOf(ExtentId id) {
    Layout layout = layout();
    return layout == null
        || layout.partition(id.partition()).holders().contains(network.self().name());
  }

  /** Whether this node holds an extent's partition in the layout that was read last. */
  public boolean wasHeldHere(ExtentId id) {
    Layout layout = latest;
    return layout == null
        || layout.partition(id.partition()).holders().contains(network.self().name());
  }

  /** Whether this node holds or is receiving an extent's partition. */
  public boolean belongsHere(ExtentId id) {
    Layout layout = layout();
    return layout == null || layout.partition(id.partition()).isStoredBy(network.self().name());
  }

  /**
   * Whether one of an extent's holders is not a member but may still rejoin with its copy, as after
   * a recovery. The extent is not lost then.
   */
  public boolean awaitsHolderOf(ExtentId id) {
    Layout layout = latest;
    if (layout == null) {
      return false;
    }
    Partition partition = layout.partition(id.partition());
    return layout.members().stream()
        .anyMatch(each ->
            partition.isStoredBy(each.getName()) && !each.getIsAway() && !isMember(each.getName()));
  }

  private boolean isMember(String name) {
    return network.self().name().equals(name)
        || network.others().stream().anyMatch(other -> other.name().equals(name));
  }

  /** The names of the holders that are not members now. */
  public List<String> absentHolders() {
    Layout layout = layout();
    Set<String> names = new TreeSet<>();
    if (layout != null) {
      layout.partitions().forEach(partition -> names.addAll(partition.holders()));
    }
    names.removeIf(this::isMember);
    return List.copyOf(names);
  }

  /**
   * Those of the extents that a reader on another reachable member holds. Blocks. Without a layout
   * there are none, because readers have their own copies.
   */
  public Set<ExtentId> heldElsewhere(List<ExtentId> ids) {
    Set<ExtentId> held = new HashSet<>();
    if (!ids.isEmpty()) {
      PeerStats.callAll(network, reachable(), PeerStats.about(ids).setWithHolds(true).build())
          .forEach(response -> held.addAll(PeerStats.flagged(ids, response.getHeldList())));
    }
    return held;
  }

  /** To be called before a sender's first {@link #choose}. */
  public synchronized Pin pin() {
    Pin pin = new Pin();
    pins.add(pin);
    return pin;
  }

  /** No running or future upload of this node has a lower epoch. */
  public synchronized long oldestUploadEpoch() {
    return pins.stream().mapToLong(pin -> pin.epoch).reduce(epochOf(latest), Math::min);
  }

  private static long epochOf(@Nullable Layout layout) {
    return layout == null ? 0 : layout.epoch();
  }
}

package dev.trivet.node;

import dev.trivet.api.admin.CopyGuard;
import dev.trivet.api.admin.MemberReports;
import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.extents.ExtentGarbageCollector;
import dev.trivet.extents.LocalExtents;
import dev.trivet.extents.Scrubber;
import dev.trivet.extents.moves.PartitionMoves;
import dev.trivet.extents.placement.Placement;
import dev.trivet.metrics.MetricSource;
import dev.trivet.replicate.server.Replica;
import dev.trivet.store.Store;
import java.time.InstantSource;
import java.util.List;

/** Starts the duties that no request waits for: those of the leader, and the care of the data. */
final class BackgroundDuties {
  private final NodeContext node;
  private final NodeOptions options;
  private final PeerLayer below;
  private final StorageLayer storage;
  private final Store store;
  private final Replica replica;
  private final DutyRunner runner;

  private BackgroundDuties(NodeContext node, NodeOptions options, PeerLayer below) {
    this.node = node;
    this.options = options;
    this.below = below;
    this.storage = below.storage();
    this.store = storage.store();
    this.replica = below.replication().replica();
    this.runner = node.runner();
  }

  /** Returns the duties' own metrics. */
  static List<MetricSource> start(NodeContext node, NodeOptions options, PeerLayer below) {
    BackgroundDuties upkeep = new BackgroundDuties(node, options, below);
    upkeep.startForState();
    upkeep.startForMembers();
    return upkeep.startForExtents();
  }

  private void run(Duty duty) {
    runner.start(node.own(duty));
  }

  private void startForState() {
    new LeaderDuties(
            replica,
            store,
            replica.clock(),
            node.self().name(),
            storage.placement()::fullestRoom,
            storage.disk())
        .all()
        .forEach(this::run);
    run(RootPasswordReset.duty(node.directory(), replica, store));
    DiskSpaceMonitor space =
        new DiskSpaceMonitor(
            replica,
            replica::renewSnapshot,
            replica::members,
            store,
            node.self(),
            options.space(),
            storage.disk());
    run(space.duty());
    below
        .report()
        .add(new ConditionsReport(options, space::liveBytes, InstantSource.system())::addTo);
    AutoCompaction compaction = new AutoCompaction(replica, store, options.keyRetention());
    below.report().add(compaction::addTo);
    run(compaction.duty());
    PurgeDuty purge =
        new PurgeDuty(
            replica,
            store,
            below.data().journals(),
            storage.disk(),
            node.self().id(),
            runner::wallMillis);
    below.report().add(purge::addTo);
    run(purge.duty());
  }

  private void startForMembers() {
    CopyGuard copies =
        CopyGuard.batched(
            replica, replica, store, storage.channels(), storage.localExtents()::presentAmong);
    run(new Admissions(replica, replica, copies, store).duty());
    MemberReports reports = new MemberReports(storage.channels(), node.self(), below.report());
    run(new LayoutDuty(replica, replica, store, reports).duty());
  }

  private List<MetricSource> startForExtents() {
    LocalExtents local = storage.localExtents();
    Placement placement = storage.placement();
    Scrubber scrubber = below.data().scrubber();
    storage.fetcher().start(runner);
    node.own(new ExtentGarbageCollector(local, placement, replica, InstantSource.system()))
        .start(runner);
    scrubber.start(runner);
    PartitionMoves moves = new PartitionMoves(local, placement, replica, System::nanoTime);
    node.own(new MoveDuties(placement, moves)).start(runner);
    below.report().add(fields -> fields.setMoveError(moves.stallError()));
    CleanerDuty cleaner =
        node.own(new CleanerDuty(store, replica, below.data().extents(), storage.disk()));
    cleaner.start(runner);
    return List.of(scrubber::addMetrics, cleaner::addMetrics, moves::addMetrics);
  }
}

package dev.trivet.api.admin;

import dev.trivet.api.edge.Calls;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.peer.NodesGrpc;
import dev.trivet.proto.peer.ObserveNodeRequest;
import dev.trivet.proto.peer.ObserveNodeResponse;
import dev.trivet.proto.scrub.ScrubReport;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.cluster.FeatureLevel;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Reports this node's status to other members, on the authenticated peer port. */
public final class NodeReportService extends NodesGrpc.NodesImplBase {
  private final CommandLog log;
  private final ExtentStorage extents;
  private final DiskSpace disk;
  private final boolean isPeerPortOpen;
  private final Supplier<Damage> damage;
  private final List<Consumer<ObserveNodeResponse.Builder>> sources = new CopyOnWriteArrayList<>();

  /**
   * What a node knows to be beyond repair.
   *
   * @param lostExtents those that no member could supply
   */
  public record Damage(long lostExtents, ScrubReport lastScrub) {}

  /**
   * @param isPeerPortOpen whether other hosts can use the peer ports without authentication
   */
  public NodeReportService(
      CommandLog log,
      ExtentStorage extents,
      DiskSpace disk,
      boolean isPeerPortOpen,
      Supplier<Damage> damage) {
    this.damage = damage;
    this.log = log;
    this.extents = extents;
    this.disk = disk;
    this.isPeerPortOpen = isPeerPortOpen;
  }

  /** This build's version, from the jar's manifest; classes in a directory have none. */
  public static String version() {
    String version = NodeReportService.class.getPackage().getImplementationVersion();
    return version == null ? "unpackaged" : version;
  }

  /** Lets a background task add its own fields to each report. It must not block. */
  public void add(Consumer<ObserveNodeResponse.Builder> source) {
    sources.add(source);
  }

  /** The disk that this node reports. */
  public DiskSpace disk() {
    return disk;
  }

  /** The number of extents that this node lacks, without those that no member can supply. */
  public long extentsToCopy() {
    return Math.max(0, extents.missingCount() - damage.get().lostExtents());
  }

  @Override
  public void observe(ObserveNodeRequest request, StreamObserver<ObserveNodeResponse> observer) {
    Calls.answer(observer, this::report);
  }

  ObserveNodeResponse report() {
    DiskSpace.Usage usage = disk.usage();
    // Read first: the counts must not be older than the index that they are reported with.
    long applied = Math.max(0, log.appliedIndex());
    Damage known = damage.get();
    ObserveNodeResponse.Builder report = ObserveNodeResponse.newBuilder();
    sources.forEach(source -> source.accept(report));
    return report
        .setAppliedIndex(applied)
        .setMissingExtents(extents.missingCount())
        .setOldestUploadEpoch(extents.oldestUploadEpoch())
        .setVersion(version())
        .setMaxFeatureLevel(FeatureLevel.HIGHEST)
        .setIsPeerPortOpen(isPeerPortOpen)
        .setDiskTotalBytes(usage.totalBytes())
        .setDiskFreeBytes(usage.freeBytes())
        .setDiskTotalInodes(usage.inodes().total())
        .setDiskFreeInodes(usage.inodes().free())
        .setSnapshotShortfallBytes(log.snapshotShortfallBytes())
        .setDiskReserveBytes(usage.reserveBytes())
        .setLostExtents(known.lostExtents())
        .setScrubLostExtents(known.lastScrub().getLostExtents())
        .setScrubProblems(known.lastScrub().getProblemCount())
        .build();
  }
}

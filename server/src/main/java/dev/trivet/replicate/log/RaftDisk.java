package dev.trivet.replicate.log;

import static java.util.Objects.requireNonNull;

import dev.trivet.metrics.LatencyHistogram;
import dev.trivet.ratis.StorageHooks;
import dev.trivet.replicate.MembershipListener;
import dev.trivet.replicate.ratis.DirectorySync;
import dev.trivet.replicate.ratis.LogDirectory;
import dev.trivet.replicate.ratis.MembersFile;
import dev.trivet.replicate.ratis.RaftPeers;
import dev.trivet.replicate.ratis.ReplacedLog;
import dev.trivet.replicate.ratis.SegmentChannel;
import dev.trivet.replicate.ratis.SyncMark;
import dev.trivet.replicate.snapshot.SnapshotDirectories;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.store.LogPosition;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The node's part in writing Ratis's directory: the term and the vote, the open segment with its
 * {@link SyncMark}, and the members. A write that fails stops the node.
 */
public final class RaftDisk implements StorageHooks {
  private final DirectorySync directories;
  private final SnapshotDirectories snapshots;
  private final Supplier<LogPosition> applied;
  private final IntSupplier featureLevel;
  private final MembershipListener membership;
  private final RaftInvariants invariants;
  private final LatencyHistogram fsyncs = new LatencyHistogram();

  private record OpenFiles(
      DurableVotes votes, MembersFile members, LogDirectory directory, SyncMark mark) {}

  /** Null before {@link #open}. */
  private volatile @Nullable OpenFiles files;

  /** The segment that Ratis has opened last. */
  private volatile @Nullable SegmentChannel segment;

  /**
   * @param applied the store's position
   */
  public RaftDisk(
      DirectorySync directories,
      SnapshotDirectories snapshots,
      Supplier<LogPosition> applied,
      IntSupplier featureLevel,
      MembershipListener membership,
      Consumer<Throwable> onFatal) {
    this.directories = directories;
    this.snapshots = snapshots;
    this.applied = applied;
    this.featureLevel = featureLevel;
    this.membership = membership;
    this.invariants = new RaftInvariants(this::durableVote, onFatal);
  }

  /**
   * Must be called before Ratis reads the log.
   *
   * @param snapshot the position of the newest snapshot
   */
  public void open(RaftStorage storage, LogPosition snapshot) throws IOException {
    Path log = storage.getStorageDir().getCurrentDir().toPath();
    DurableVotes votes = DurableVotes.open(storage, directories, written -> written.force(false));
    SyncMark.requireSegments(log, snapshot.index());
    if (snapshot.index() >= 0) {
      snapshots.syncPlace();
      ReplacedLog.remove(log, snapshot);
    }
    MembersFile members = new MembersFile(storage, directories);
    members.repair(snapshot.index());
    invariants.onMembersReceived(MembersFile.read(log).getIndex());
    SyncMark mark = new SyncMark(log, () -> featureLevel.getAsInt() >= FeatureLevel.VERSION_0_8);
    files = new OpenFiles(votes, members, new LogDirectory(log, directories), mark);
  }

  public RaftInvariants invariants() {
    return invariants;
  }

  public RaftStorageMetadata durableVote() {
    return files().votes.durable();
  }

  public LatencyHistogram fsyncLatency() {
    return fsyncs;
  }

  @Override
  public void persistVote(RaftStorageMetadata vote) throws IOException {
    try {
      files().votes.write(vote);
    } catch (IOException | IllegalStateException e) {
      invariants.stop(e);
      throw e;
    }
  }

  @Override
  public FileChannel openSegment(FileChannel file) throws IOException {
    SegmentChannel opened = new SegmentChannel(file, fsyncs);
    segment = opened;
    return opened;
  }

  /** Ratis calls this on its log thread before it syncs the log up to an index. */
  @Override
  public CompletableFuture<Void> flush(long index) {
    SegmentChannel open = requireNonNull(segment);
    try {
      files().directory.beforeSegmentSync(open);
    } catch (IOException e) {
      invariants.stop(e);
      return CompletableFuture.failedFuture(e);
    }
    open.afterNextSync(() -> files().mark.synced(index, open));
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public void beforeTruncation(long firstIndex) throws IOException {
    invariants.beforeTruncation(firstIndex, applied.get());
    files().mark.lowerTo(firstIndex - 1);
  }

  @Override
  public void beforeInstallation(String requestId, LogEntryProto members) throws IOException {
    MembersFile.attach(snapshots.arrival(requestId), members);
  }

  @Override
  public void afterInstallation(LogEntryProto members) throws IOException {
    try {
      snapshots.syncPlace();
      storeMembers(members);
      MembersFile.detach(snapshots.directory());
    } catch (IOException e) {
      invariants.stop(e);
      throw e;
    }
  }

  /** Stores the configuration of an entry that is applied. */
  public void onApplied(LogEntryProto members) throws IOException {
    invariants.onMembersCommitted(members.getIndex());
    storeMembers(members);
  }

  private void storeMembers(LogEntryProto members) throws IOException {
    MembersFile file = files().members;
    // The lock keeps the listener's calls in the order of the file.
    synchronized (file) {
      membership.onMembers(RaftPeers.membersOfBoth(file.store(members, durableVote().getTerm())));
    }
  }

  /** A write or a sync of the log has failed. */
  public void onLogFailed(Throwable cause) {
    invariants.stop(cause);
  }

  public void close() throws IOException {
    OpenFiles open = files;
    if (open != null) {
      open.mark.close();
    }
  }

  private OpenFiles files() {
    return requireNonNull(files, "the log is not open yet");
  }
}

package dev.trivet.replicate.apply;

import dev.trivet.metrics.LatencyHistogram;
import dev.trivet.proto.log.Batch;
import dev.trivet.replicate.AppliedListener;
import dev.trivet.replicate.LogPurge;
import dev.trivet.replicate.ReplicaObservers;
import dev.trivet.replicate.log.EntryFormat;
import dev.trivet.replicate.log.RaftDisk;
import dev.trivet.replicate.propose.PendingProposals;
import dev.trivet.replicate.ratis.DirectorySync;
import dev.trivet.replicate.snapshot.LogRetention;
import dev.trivet.replicate.snapshot.PurgedFiles;
import dev.trivet.replicate.snapshot.SnapshotDirectories;
import dev.trivet.replicate.snapshot.SnapshotSizeTrigger;
import dev.trivet.state.Applied;
import dev.trivet.state.StateMachine;
import dev.trivet.store.LogPosition;
import dev.trivet.store.Store;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that Ratis calls. It passes each committed entry to the {@link StateMachine}
 * exactly once, however often Ratis replays it, and takes and installs snapshots.
 *
 * <p>Ratis logs a state machine's exception and continues; here every exception goes to {@code
 * onFatal}.
 *
 * <p>Apply, snapshot and reload run on Ratis's updater thread, which is the apply thread.
 */
public final class ReplicatedState extends BaseStateMachine {
  private final StateMachine state;
  private final List<AppliedListener> listeners;
  private final AppliedIndex applied;
  private final RaftDisk disk;
  private final LatencyHistogram applyLatency = new LatencyHistogram();
  private final Consumer<Throwable> onFatal;
  private final SnapshotDirectories snapshots = new SnapshotDirectories();
  private final SnapshotSizeTrigger snapshotTrigger;
  private final LogRetention retention;

  /**
   * Batches that this node passed to Raft and that Raft has not started, by call id. Bounded by the
   * number of entries in flight.
   */
  private final Map<Long, PendingProposals> offered = new ConcurrentHashMap<>();

  /** Null until Ratis has started. */
  private volatile RaftServer.@Nullable Division division;

  private volatile Runnable leaderListener = () -> {};

  private volatile boolean isClosing;

  /** Set after a failure. Nothing more is applied, so that no entry is skipped. */
  private volatile boolean isBroken;

  /** The result for all entries after one that could not be applied. */
  private final CompletableFuture<Message> notApplied = new CompletableFuture<>();

  public ReplicatedState(
      StateMachine state,
      ReplicaObservers observers,
      HashHistory hashes,
      AppliedIndex applied,
      DirectorySync directories,
      SnapshotSizeTrigger snapshotTrigger,
      LogRetention retention) {
    this.state = state;
    this.listeners = new ArrayList<>(List.of(hashes));
    this.listeners.addAll(observers.applied());
    this.onFatal = observers.onFatal();
    this.applied = applied;
    this.snapshotTrigger = snapshotTrigger;
    this.retention = retention;
    this.disk =
        new RaftDisk(
            directories,
            snapshots,
            () -> state.store().applied(),
            state::featureLevel,
            observers.membership(),
            this::fail);
  }

  /** Sets the running replica, which knows how far the other members are. */
  public void follow(RaftServer.Division started) {
    division = started;
  }

  @Override
  public RaftDisk data() {
    return disk;
  }

  public LatencyHistogram applyLatency() {
    return applyLatency;
  }

  public SnapshotDirectories snapshots() {
    return snapshots;
  }

  public void offer(long callId, PendingProposals batch) {
    offered.put(callId, batch);
  }

  public void withdraw(long callId) {
    offered.remove(callId);
  }

  /** Sets the listener for leader changes. It runs on a Raft thread and must not block. */
  public void followLeader(Runnable listener) {
    leaderListener = listener;
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId here, RaftPeerId leader) {
    if (leader.equals(here.getPeerId())) {
      disk.invariants().beforeLeading();
    }
    leaderListener.run();
  }

  /** After this call, a shutdown of Ratis no longer counts as a failure. */
  public void prepareToClose() {
    isClosing = true;
  }

  public boolean isClosing() {
    return isClosing;
  }

  /**
   * Completes the entries that were left unapplied, because Ratis does not shut down while any is
   * pending. Call this once no caller waits for outcomes.
   */
  public void completePending() {
    notApplied.complete(Message.EMPTY);
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage)
      throws IOException {
    getLifeCycle().transition(LifeCycle.State.STARTING);
    super.initialize(server, group, storage);
    snapshots.init(storage);
    snapshotTrigger.follow(server, group);
    retention.open(storage.getStorageDir().getCurrentDir().toPath());
    SnapshotDirectories.Checkpoint newest = snapshots.newest();
    LogPosition snapshot = newest == null ? LogPosition.NONE : newest.position();
    disk.open(storage, snapshot);
    retention.onSnapshotLoaded(snapshot.index());
    Store store = state.store();
    if (newest == null) {
      if (!store.isConsistent()) {
        // There is no snapshot, so the log starts at the first entry.
        replaceRows(store::clear);
      }
    } else if (!store.isConsistent() || newest.position().index() > store.applied().index()) {
      // An entry was partly written, or this snapshot was received before a crash and not
      // installed.
      install(newest);
    }
    LogPosition position = state.store().applied();
    if (position.index() >= 0) {
      setLastAppliedTermIndex(TermIndex.valueOf(position.term(), position.index()));
      applied.raiseTo(position.index());
    }
    getLifeCycle().transition(LifeCycle.State.RUNNING);
  }

  @Override
  public TransactionContext startTransaction(RaftClientRequest request) {
    PendingProposals live = offered.remove(request.getCallId());
    if (live != null) {
      live.reach();
    }
    return TransactionContext.newBuilder()
        .setStateMachine(this)
        .setClientRequest(request)
        .setLogData(request.getMessage().getContent())
        .setStateMachineContext(live)
        .build();
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    if (isBroken) {
      // Left pending: Ratis logs each failed entry, a thousand of them while a busy node exits.
      return notApplied;
    }
    try {
      LogEntryProto entry = transaction.getLogEntry();
      disk.invariants().beforeApply(entry.getIndex());
      if (entry.getIndex() > state.store().applied().index()) {
        apply(entry, transaction.getStateMachineContext());
      }
      advance(entry.getTerm(), entry.getIndex());
      snapshotTrigger.add(entry);
      return CompletableFuture.completedFuture(Message.EMPTY);
    } catch (RuntimeException | Error e) {
      fail(e);
      return CompletableFuture.failedFuture(e);
    }
  }

  private void apply(LogEntryProto entry, @Nullable Object context) {
    LogPosition position = new LogPosition(entry.getTerm(), entry.getIndex());
    PendingProposals live = context instanceof PendingProposals batch ? batch : null;
    long startNanos = System.nanoTime();
    Applied done;
    if (live == null) {
      Batch batch =
          EntryFormat.decode(entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
      done = state.apply(position, batch.getTimeMillis(), batch.getCommandsList());
    } else {
      done = state.apply(position, live.stampedMillis(), live.commands());
    }
    applyLatency.record(System.nanoTime() - startNanos);
    for (AppliedListener listener : listeners) {
      listener.onApplied(done);
    }
    if (live != null) {
      live.complete(position.index(), done.outcomes());
    }
  }

  /** Called for Raft's own entries: a configuration, or a new leader's first entry. */
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    // A read barrier must not pass an entry that could not be applied.
    if (!isBroken) {
      advance(term, index);
    }
  }

  private void advance(long term, long index) {
    // A replay starts at the snapshot, which may be older than the store.
    if (index > getLastAppliedTermIndex().getIndex()) {
      updateLastAppliedTermIndex(term, index);
    }
    applied.raiseTo(index);
  }

  /** Requests a checkpoint if anything was applied since the last one. Thread-safe. */
  public void renewSnapshot() {
    retention.purgeAllOnce();
    snapshotTrigger.renew();
  }

  /** Prepares the removal of the log and the checkpoints up to an index. Thread-safe. */
  public LogPurge purgeLog(long index) {
    return new PurgedFiles(snapshots, retention, snapshotTrigger, index);
  }

  /**
   * Returns how far Ratis may purge the log, which may be before the snapshot. For all else Ratis
   * takes the snapshot's index from {@link #getStateMachineStorage}.
   */
  @Override
  public long takeSnapshot() throws IOException {
    snapshotTrigger.clear();
    try {
      RaftServer.Division started = division;
      if (started == null) {
        return retention.purgeIndex(snapshots.write(state.store()).index());
      }
      LogPosition position = snapshots.write(state.store(), retention.maxHeldEntries());
      long purgeIndex = retention.purgeIndex(position.index());
      retention.archive(snapshots.archive(), started, purgeIndex, snapshots.newestBytes());
      return purgeIndex;
    } catch (IOException | RuntimeException e) {
      if (snapshots.isBeingReplaced()) {
        // The directory was replaced during the write. A newer snapshot is about to be installed.
        throw new IOException("a received snapshot came before the node's own", e);
      }
      fail(e);
      throw e;
    }
  }

  /** Ratis calls this after the last entry is applied, and closes the log next. */
  @Override
  public void close() throws IOException {
    snapshots.close();
    disk.close();
    super.close();
  }

  @Override
  public StateMachineStorage getStateMachineStorage() {
    return snapshots;
  }

  /**
   * Called before Ratis moves a received snapshot into place; {@link #reinitialize} follows later
   * on another thread. The leader gets its response before that, so the files must be synced now.
   * Ratis does not sync them.
   */
  @Override
  public void pause() {
    snapshots.beginReplacement();
    try {
      snapshots.forceArrivals();
    } catch (IOException e) {
      throw new UncheckedIOException("a received snapshot could not be brought to disk", e);
    }
    // Already paused if the previous snapshot could not be moved into place.
    if (getLifeCycleState() != LifeCycle.State.PAUSED) {
      getLifeCycle().transition(LifeCycle.State.PAUSING);
      getLifeCycle().transition(LifeCycle.State.PAUSED);
    }
  }

  @Override
  public void reinitialize() throws IOException {
    try {
      getLifeCycle().transition(LifeCycle.State.STARTING);
      snapshots.endReplacement();
      SnapshotDirectories.Checkpoint received = snapshots.newest();
      if (received == null) {
        throw new IOException("a snapshot was received, but its directory has none");
      }
      if (received.position().index() > state.store().applied().index()) {
        install(received);
      }
      LogPosition position = received.position();
      retention.onSnapshotLoaded(position.index());
      snapshots.archive().clear();
      setLastAppliedTermIndex(TermIndex.valueOf(position.term(), position.index()));
      getLifeCycle().transition(LifeCycle.State.RUNNING);
      applied.raiseTo(position.index());
    } catch (IOException | RuntimeException e) {
      fail(e);
      throw e;
    }
  }

  private void install(SnapshotDirectories.Checkpoint checkpoint) throws IOException {
    SnapshotDirectories.dropDigests(checkpoint.directory());
    replaceRows(() -> state.store().replaceWith(checkpoint.directory()));
    if (!state.store().applied().equals(checkpoint.position())) {
      throw new IOException(
          checkpoint.directory()
              + " holds "
              + state.store().applied()
              + " and not what it is named");
    }
  }

  private void replaceRows(StateMachine.Replacement replacement) throws IOException {
    state.replaceRows(replacement);
    listeners.forEach(AppliedListener::onRestored);
  }

  @Override
  public void notifyConfigurationChanged(
      long term, long index, RaftConfigurationProto configuration) {
    if (isBroken) {
      return;
    }
    try {
      disk.invariants().beforeApply(index);
      disk.onApplied(
          LogEntryProto.newBuilder()
              .setTerm(term)
              .setIndex(index)
              .setConfigurationEntry(configuration)
              .build());
    } catch (IOException | IllegalStateException e) {
      fail(e);
    }
  }

  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
    disk.onLogFailed(cause);
  }

  private void fail(Throwable cause) {
    isBroken = true;
    failUnlessClosing(cause);
  }

  /** Reports a fatal error, unless the node is already shutting down. */
  public void failUnlessClosing(Throwable cause) {
    if (!isClosing) {
      onFatal.accept(cause);
    }
  }
}

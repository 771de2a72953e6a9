package dev.trivet.replicate.ratis;

import static com.google.common.base.Preconditions.checkArgument;

import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.ReplicaTimings;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Ratis's configuration. Several defaults risk data or waste memory or time, so most values are set
 * explicitly.
 */
public final class RaftSettings {
  /** The largest entry that is replicated; one command may not be larger than half of it. */
  public static final int MAX_ENTRY_BYTES = 8 << 20;

  private static final int RECORD_OVERHEAD_BYTES = 1 << 20;

  /** The maximum size of an entry in the log, including its framing. */
  public static final SizeInBytes MAX_RECORD =
      SizeInBytes.valueOf(MAX_ENTRY_BYTES + RECORD_OVERHEAD_BYTES);

  /**
   * This many bytes are preallocated and synced whenever the open segment is full, so that the
   * following entries change no file metadata. The entry that triggers this waits for all of it; a
   * new leader's first entry does so on every node.
   */
  private static final int PREALLOCATED_BYTES = 1 << 20;

  /** Ratis's default exceeds the message size limit, and is too large for a heap of 256 MiB. */
  static final int SNAPSHOT_CHUNK_BYTES = 256 << 10;

  private static final TimeDuration ALONE = TimeDuration.valueOf(50, TimeUnit.MILLISECONDS);

  private RaftSettings() {}

  public static RaftProperties of(ReplicaConfig config, ReplicaTimings replicaTimings) {
    RaftProperties settings = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(
        settings, List.of(RaftFiles.root(config.dataDirectory()).toFile()));
    RaftConfigKeys.Rpc.setType(settings, new TrivetRpcType());
    elections(settings, config);
    RaftServerConfigKeys.setStagingTimeout(
        settings,
        TimeDuration.valueOf(replicaTimings.newcomerSilence().toMillis(), TimeUnit.MILLISECONDS));
    log(settings, replicaTimings);
    RaftServerConfigKeys.Write.setByteLimit(settings, SizeInBytes.valueOf(64 << 20));
    RaftServerConfigKeys.Write.setElementLimit(settings, 4096);
    // Nothing here retries by call id, and each cached response stays on the heap until it expires.
    RaftServerConfigKeys.RetryCache.setExpiryTime(
        settings, TimeDuration.valueOf(1, TimeUnit.SECONDS));
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(settings, replicaTimings.countsEntries());
    RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(
        settings, replicaTimings.snapshotEveryEntries());
    // Shutdown should be quick, and the store already holds everything that the snapshot would.
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(settings, false);
    RaftServerConfigKeys.Snapshot.setCreationGap(settings, 1);
    RaftServerConfigKeys.Snapshot.setRetentionFileNum(settings, 2);
    return settings;
  }

  private static void elections(RaftProperties settings, ReplicaConfig config) {
    RaftServerConfigKeys.Rpc.setTimeoutMin(settings, millis(config.electionMin()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(settings, millis(config.electionMax()));
    // The first timeout is not shorter than later ones: it also limits a candidate's wait for
    // responses, and nodes that have just started respond late. A single-node cluster has no
    // responses to wait for; if others have joined since, they reject the request while they have a
    // leader.
    boolean isAlone = config.voters().size() == 1;
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
        settings, isAlone ? ALONE : millis(config.electionMin()));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        settings, isAlone ? ALONE : millis(config.electionMax()));
    RaftServerConfigKeys.LeaderElection.setPreVote(settings, true);
    // With the default of 10 s, a leader that lost its majority skips elections for that long.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        settings, TimeDuration.valueOf(1, TimeUnit.SECONDS));
    // Otherwise a node exits after its host pauses for a minute, and all nodes do if they share the
    // host. It has stepped down by then, so continuing is safe.
    RaftServerConfigKeys.setCloseThreshold(settings, TimeDuration.valueOf(1_000, TimeUnit.DAYS));
  }

  private static void log(RaftProperties settings, ReplicaTimings replicaTimings) {
    SizeInBytes entry = SizeInBytes.valueOf(MAX_ENTRY_BYTES);
    checkArgument(
        replicaTimings.logSegmentBytes() <= MAX_ENTRY_BYTES,
        "a segment of more than %s bytes could reach its sync mark",
        MAX_ENTRY_BYTES);
    // Otherwise each commit is followed by an fsynced entry of its own.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(settings, false);
    RaftServerConfigKeys.Log.setSegmentSizeMax(
        settings, SizeInBytes.valueOf(replicaTimings.logSegmentBytes()));
    RaftServerConfigKeys.Log.setPreallocatedSize(settings, SizeInBytes.valueOf(PREALLOCATED_BYTES));
    RaftServerConfigKeys.Log.setWriteBufferSize(settings, MAX_RECORD);
    // Cached segments are on the heap, each as large as its file. They, not the stored data,
    // determine the duration of a full garbage collection.
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(settings, 2);
    // Otherwise Ratis appends on another thread, which defeats the corrections AtomicAppend and
    // AppendedMembers and can lose committed entries.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(settings, false);
    // RaftInvariants reads the log under this lock.
    RaftServerConfigKeys.Log.setReadLockEnabled(settings, true);
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(settings, true);
    RaftServerConfigKeys.Log.setPurgeGap(settings, 1);
    // A follower that is a little behind needs entries and not a snapshot.
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(
        settings, replicaTimings.minRetainedEntries());
    // These two acknowledge before the fsync, or despite its failure.
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(settings, false);
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(settings, false);
    // The other policy truncates acknowledged entries and lets the node keep voting.
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        settings, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(settings, entry);
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(
        settings, TimeDuration.valueOf(0, TimeUnit.MILLISECONDS));
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(settings, true);
    RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(
        settings, SizeInBytes.valueOf(SNAPSHOT_CHUNK_BYTES));
  }

  private static TimeDuration millis(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}

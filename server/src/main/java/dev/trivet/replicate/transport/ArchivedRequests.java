package dev.trivet.replicate.transport;

import dev.trivet.proto.peer.DigestRequest;
import dev.trivet.proto.peer.PeersGrpc;
import dev.trivet.replicate.snapshot.LogArchive;
import dev.trivet.replicate.snapshot.SnapshotDirectories;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * Builds AppendEntries requests from the {@link LogArchive}, for a follower whose next entry Ratis
 * has purged. They are ordinary requests with committed entries, which the follower checks against
 * its log as always. Confined to the appender's thread.
 */
final class ArchivedRequests {
  private static final long REQUEST_BYTES = 2 << 20;

  /** A follower receives faster than it applies, and has a record of each entry on its heap. */
  private static final long MAX_UNAPPLIED_ENTRIES = 16_384;

  private static final long PROBE_SECONDS = 2;

  private final LogAppender appender;
  private final Supplier<Channel> channel;

  /** Caches the entry before the follower's next one, which every heartbeat names. */
  private @Nullable TermIndex cachedPrevious;

  ArchivedRequests(LogAppender appender, Supplier<Channel> channel) {
    this.appender = appender;
    this.channel = channel;
  }

  /**
   * The follower's next request. It has no entries while the follower is down or busy applying.
   *
   * @return null if the follower needs a snapshot
   */
  @Nullable AppendEntriesRequestProto next(long callId) {
    FollowerInfo follower = appender.getFollower();
    long next = follower.getNextIndex();
    long start = appender.getRaftLog().getStartIndex();
    if (next > start
        || (appender.getLeaderState().isFollowerBootstrapping(follower)
            && !follower.hasAttemptedToInstallSnapshot())
        || !archive().covers(next - 1, start - 1)) {
      return null;
    }
    TermIndex previous = cachedPrevious;
    if (previous == null || previous.getIndex() != next - 1) {
      List<LogEntryProto> found = archive().read(next - 1, 0);
      if (found.isEmpty()) {
        return null;
      }
      previous = TermIndex.valueOf(found.getFirst());
    }
    List<LogEntryProto> entries = isReadyFor(next) ? entriesFrom(next, start) : List.of();
    cachedPrevious = entries.isEmpty() ? previous : TermIndex.valueOf(entries.getLast());
    return appender
        .getLeaderState()
        .newAppendEntriesRequestProto(follower, entries, previous, callId);
  }

  private List<LogEntryProto> entriesFrom(long next, long start) {
    if (next < start) {
      return archive().read(next, REQUEST_BYTES);
    }
    // Ratis cannot send its own first entry, because it does not know the one before.
    try {
      return Stream.ofNullable(appender.getRaftLog().get(next)).toList();
    } catch (RaftLogIOException _) {
      // It was purged meanwhile, so the next request finds it in the archive.
      return List.of();
    }
  }

  private boolean isReadyFor(long next) {
    try {
      long applied =
          PeersGrpc.newBlockingStub(channel.get())
              .withDeadlineAfter(PROBE_SECONDS, TimeUnit.SECONDS)
              .digest(DigestRequest.getDefaultInstance())
              .getIndex();
      return next - applied <= MAX_UNAPPLIED_ENTRIES;
    } catch (StatusRuntimeException _) {
      return false;
    }
  }

  private LogArchive archive() {
    return ((SnapshotDirectories) appender.getServer().getStateMachine().getStateMachineStorage())
        .archive();
  }
}

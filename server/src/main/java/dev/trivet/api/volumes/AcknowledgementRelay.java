package dev.trivet.api.volumes;

import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.MountStatus;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * The acknowledgements that mounts have sent to this node. They are ahead of those in the log. An
 * acknowledgement stays true, so forgetting one only delays a writer. Thread-safe.
 */
final class AcknowledgementRelay {
  private static final int MAX_MOUNTS = 16_384;

  /** Outlasts a poll, so an entry expires only if its mount has gone to another node. */
  private static final Duration LIFETIME = Duration.ofSeconds(2);

  private record Poll(long volume, long acknowledged, long nanos) {}

  /** By session, oldest first. */
  private final SequencedMap<Long, Poll> polls = new LinkedHashMap<>();

  /** Returns whether the position is new. */
  synchronized boolean polled(SessionRecord session, long acknowledged) {
    long now = System.nanoTime();
    Poll previous =
        polls.putLast(session.getSessionId(), new Poll(session.getVolumeId(), acknowledged, now));
    while (polls.size() > MAX_MOUNTS
        || now - polls.firstEntry().getValue().nanos() > LIFETIME.toNanos()) {
      polls.pollFirstEntry();
    }
    return previous == null || previous.acknowledged() < acknowledged;
  }

  /** Whether every mount that may be writing follows the feed on this node. */
  synchronized boolean reachesAll(VolumeMounts mounts) {
    return mounts.getMountsList().stream()
        .allMatch(mount -> mount.getIsLapsed() || polls.containsKey(mount.getSessionId()));
  }

  /** The status of a mount, as if these acknowledgements were in the log. */
  synchronized MountStatus status(VolumeMounts stored, SessionRecord session) {
    VolumeMounts.Builder mounts = stored.toBuilder();
    for (Mount.Builder mount : mounts.getMountsBuilderList()) {
      Poll poll = polls.get(mount.getSessionId());
      if (poll != null && poll.volume() == session.getVolumeId()) {
        mount.setAcknowledged(Math.max(mount.getAcknowledged(), poll.acknowledged()));
      }
    }
    return ChangeFeeds.status(mounts.build(), session.getSessionId());
  }
}

package dev.trivet.api.volumes;

import dev.trivet.posix.HeldKeys;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.MountStatus;
import dev.trivet.proto.sharing.PartlySeen;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeSet;

/**
 * The acknowledgements that mounts have sent to this node. They are ahead of those in the log. An
 * acknowledgement stays true, so forgetting one only delays a writer. Thread-safe.
 */
final class AcknowledgementRelay {
  private static final int MAX_MOUNTS = 16_384;

  /** Outlasts a poll, so an entry expires only if its mount has gone to another node. */
  private static final Duration LIFETIME = Duration.ofSeconds(2);

  private record Poll(long volume, long acknowledged, PartlySeen partly, long nanos) {}

  /** By session, oldest first. */
  private final SequencedMap<Long, Poll> polls = new LinkedHashMap<>();

  /**
   * Returns whether there is anything new.
   *
   * @param partly replaces the mount's last one, unless it is empty
   */
  synchronized boolean polled(SessionRecord session, long acknowledged, PartlySeen partly) {
    long now = System.nanoTime();
    Poll previous = polls.get(session.getSessionId());
    boolean hasPartly = partly.getPosition() != 0;
    PartlySeen kept = previous == null ? PartlySeen.getDefaultInstance() : previous.partly();
    if (hasPartly) {
      kept = HeldKeys.partlySeen(partly.getPosition(), partly.getHeldList());
    }
    polls.putLast(session.getSessionId(), new Poll(session.getVolumeId(), acknowledged, kept, now));
    while (polls.size() > MAX_MOUNTS
        || now - polls.firstEntry().getValue().nanos() > LIFETIME.toNanos()) {
      polls.pollFirstEntry();
    }
    return previous == null || hasPartly || previous.acknowledged() < acknowledged;
  }

  /** Whether every mount that may be writing follows the feed on this node. */
  synchronized boolean reachesAll(VolumeMounts mounts) {
    return mounts.getMountsList().stream()
        .allMatch(mount -> mount.getIsLapsed() || polls.containsKey(mount.getSessionId()));
  }

  /** The status of a mount, as if these acknowledgements were in the log. */
  synchronized MountStatus status(VolumeMounts stored, SessionRecord session) {
    VolumeMounts.Builder mounts = stored.toBuilder();
    IdentityHashMap<Mount.Builder, PartlySeen> ahead = new IdentityHashMap<>(0);
    for (Mount.Builder mount : mounts.getMountsBuilderList()) {
      Poll poll = polls.get(mount.getSessionId());
      if (poll != null && poll.volume() == session.getVolumeId()) {
        mount.setAcknowledged(Math.max(mount.getAcknowledged(), poll.acknowledged()));
        if (poll.partly().getPosition() > mount.getAcknowledged()
            && mount.getSessionId() != session.getSessionId()) {
          ahead.put(mount, poll.partly());
        }
      }
    }
    MountStatus status = ChangeFeeds.status(mounts.build(), session.getSessionId());
    if (ahead.isEmpty()) {
      return status;
    }
    Set<Long> held = new TreeSet<>();
    ahead.forEach((mount, partly) -> {
      mount.setAcknowledged(partly.getPosition());
      held.addAll(partly.getHeldList());
    });
    long position = ChangeFeeds.status(mounts.build(), session.getSessionId()).getSeenByOthers();
    return position > status.getSeenByOthers()
        ? status.toBuilder().setPartlySeen(HeldKeys.partlySeen(position, held)).build()
        : status;
  }
}

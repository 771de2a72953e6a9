package dev.trivet.state.volumes;

import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.List;

/**
 * The requests that mounts commit what they have buffered, before a snapshot or backup. A mount
 * finds a request in the response to its next renewal, and confirms it with a later one.
 */
public final class MountFlushes {
  /**
   * How long a snapshot waits: a renewal interval, and as long for the flush. Part of the log's
   * format.
   */
  public static final long WAIT_MILLIS = 2_000;

  private MountFlushes() {}

  /** The mounts of a volume that may have buffered writes, and have not missed a renewal. */
  public static List<SessionRecord> healthyWriters(Rows rows, VolumeRecord volume) {
    if (FeatureLevel.in(rows) < FeatureLevel.VERSION_0_7) {
      return List.of();
    }
    return VolumeQueries.mounts(rows, volume).stream()
        .filter(each -> each.hasLease() && each.getLease().getMissedChecks() == 0)
        .filter(each -> !each.getIsReadOnly() && !each.getIsEnding())
        .toList();
  }

  /** Returns false if there is no mount to ask. */
  static boolean request(EntryContext context, VolumeRecord volume) {
    List<SessionRecord> writers = healthyWriters(context.rows(), volume);
    for (SessionRecord each : writers) {
      SessionRecord asked = each.toBuilder().setFlushRequest(context.position().index()).build();
      context
          .rows()
          .put(Table.SESSION, VolumeRows.number(each.getSessionId()), asked.toByteArray());
    }
    return !writers.isEmpty();
  }

  /** A session whose mount has served the requests up to one. */
  static SessionRecord confirmed(SessionRecord session, long flushed) {
    return flushed >= session.getFlushRequest()
        ? session.toBuilder().clearFlushRequest().build()
        : session;
  }
}

package dev.trivet.layout;

import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import dev.trivet.state.objects.ObjectCommands;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * Decides when to reject the uploads of earlier epochs. Any time is safe, but a node cannot repeat
 * an S3 upload, so this waits until the members have finished those uploads and had time to commit
 * them, or until they have expired anyway.
 */
final class FenceTimer {
  private final long graceMillis;
  private Deadline finished = Deadline.NONE;
  private Deadline expired = Deadline.NONE;

  private record Deadline(long epoch, long atMillis) {
    static final Deadline NONE = new Deadline(0, 0);
  }

  FenceTimer(Duration grace) {
    this.graceMillis = grace.toMillis();
  }

  /** The epoch up to which partitions should be fenced now, or 0. */
  long dueEpoch(Layout layout, long oldestUploadEpoch, long nowMillis) {
    long unfenced =
        layout.partitions().stream()
            .filter(partition -> !partition.isFenced())
            .mapToLong(Partition::epoch)
            .min()
            .orElse(Long.MAX_VALUE);
    if (finished.epoch < unfenced) {
      finished = new Deadline(Math.min(oldestUploadEpoch, layout.epoch()), nowMillis + graceMillis);
    }
    if (expired.epoch < unfenced) {
      expired = new Deadline(layout.epoch(), nowMillis + ObjectCommands.MAX_UPLOAD_AGE_MILLIS);
    }
    return Stream.of(finished, expired)
        .filter(deadline -> deadline.epoch >= unfenced && deadline.atMillis <= nowMillis)
        .mapToLong(Deadline::epoch)
        .max()
        .orElse(0);
  }
}

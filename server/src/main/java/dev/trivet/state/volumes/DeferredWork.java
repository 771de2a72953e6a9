package dev.trivet.state.volumes;

import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.layers.StepBudget;
import dev.trivet.state.volumes.slices.DeferredRanges;
import dev.trivet.store.Rows;

/**
 * Processes the {@link DeferredRanges} of files in bounded steps, from feature level 3 on. No step
 * changes a file's content.
 *
 * <p>Each such file has a row in the {@link VolumeGarbageCollector}'s table; an unfinished clone or
 * rollback adds it when it reaches the inode. The volume's mutations wait for these rows, which
 * bounds the number of ranges and gives each mutation exact byte counts to start from.
 */
final class DeferredWork {
  /** What one command may visit of a volume's slices. Part of the log's format. */
  private static final int MAX_SLICES = 4096;

  private static final long MAX_INLINE_BYTES = 8 << 20;

  private DeferredWork() {}

  static boolean isEnabled(Rows rows) {
    return FeatureLevel.in(rows) >= FeatureLevel.BOUNDED_COMMANDS;
  }

  /** The budget of one command; unlimited below level 3. */
  static StepBudget budget(Rows rows) {
    return isEnabled(rows) ? StepBudget.of(MAX_SLICES, MAX_INLINE_BYTES) : StepBudget.unlimited();
  }

  /** Queues an inode that is copied from a snapshot, if it brings deferred ranges along. */
  static void inherit(EntryContext context, long volume, InodeRecord inode) {
    if (DeferredRanges.existIn(inode)) {
      VolumeGarbageCollector.deferred(context, volume, inode.getAttributes().getInode());
    }
  }

  /** Does a step for a volume's files. Returns true if nothing is left. */
  static boolean step(EntryContext context, VolumeRecord volume, StepBudget budget) {
    VolumeWriter writer = VolumeWriter.bounded(context, volume, budget);
    long number = VolumeGarbageCollector.firstDeferred(context.rows(), volume.getId());
    while (number != 0 && !budget.isSpent()) {
      InodeRecord.Builder inode = writer.find(number);
      if (inode != null && !new SliceMap(writer, inode).workOffDeferred()) {
        break;
      }
      VolumeGarbageCollector.removeDeferred(context, volume.getId(), number);
      budget.spend(0);
      number = VolumeGarbageCollector.firstDeferred(context.rows(), volume.getId());
    }
    writer.finish();
    return number == 0;
  }
}

/**
 * The ordered queue of a mount: changes that are visible to programs and not yet committed by the
 * cluster.
 *
 * <p>Start at {@link dev.trivet.files.queue.ChangeQueue}. Entries are committed in the order in
 * which they were appended and each atomically, so after a crash the volume holds a prefix of the
 * queue. An fsync waits for the commit, or until {@code JournalReplicator} has put the entries into
 * the journal on a majority of the nodes' disks (docs/adr/0006). The package knows nothing of the
 * cache or the kernel.
 */
@NullMarked
package dev.trivet.files.queue;

import org.jspecify.annotations.NullMarked;

/**
 * The mount's view of inodes and names: what the cluster has, with the queue's uncommitted changes
 * applied.
 *
 * <p>Start at {@link dev.trivet.files.cache.MetadataCache}. Entries never expire. On a shared
 * volume, {@code FeedUpdates} applies the volume's changes to them. The package knows the queue
 * only by its sequence numbers, and the cluster only through {@code Loader}.
 */
@NullMarked
package dev.trivet.files.cache;

import org.jspecify.annotations.NullMarked;

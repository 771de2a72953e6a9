/**
 * The mount's view of inodes and names: what the cluster has, with the journal's uncommitted
 * changes applied.
 *
 * <p>Start at {@link dev.trivet.mount.cache.MetadataCache}. Entries never expire, because an
 * exclusive mount is the only writer of its volume. The package knows the journal only by its
 * sequence numbers, and the cluster only through {@link dev.trivet.mount.cache.MetadataSource}.
 */
@NullMarked
package dev.trivet.mount.cache;

import org.jspecify.annotations.NullMarked;

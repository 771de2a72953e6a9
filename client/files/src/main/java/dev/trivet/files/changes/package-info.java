/**
 * How a call becomes an entry of the mount's one queue.
 *
 * <p>Start at {@link dev.trivet.files.changes.Changes}. If the mount owns every inode that a call
 * uses, it <em>accepts</em> the change: it applies it to the cache and returns. Otherwise it
 * <em>proposes</em> the change and waits for the cluster. An exclusive or lone mount owns
 * everything. The package does not decide what to own.
 */
@NullMarked
package dev.trivet.files.changes;

import org.jspecify.annotations.NullMarked;

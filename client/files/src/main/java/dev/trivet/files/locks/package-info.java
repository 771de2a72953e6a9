/**
 * The locks of flock(2) and fcntl(2) on a shared volume. Start at {@link
 * dev.trivet.files.locks.FileLocks}, which decides among the processes of this mount; {@code
 * GrantedLocks} has the cluster decide among mounts.
 */
@NullMarked
package dev.trivet.files.locks;

import org.jspecify.annotations.NullMarked;

/**
 * The file locks of shared volumes, in the leader's memory. Start at {@link
 * dev.trivet.filelocks.LeaderLocks}.
 *
 * <p>A lock ends with its session, so it needs no disk. A new leader grants nothing on a volume
 * until each of its mounts has reported the locks that it holds, or has ended. A mount that has
 * reported ignores the grants of earlier leaders. So a deposed leader may go on granting: its
 * grants either appear in a report or are never used.
 */
@NullMarked
package dev.trivet.filelocks;

import org.jspecify.annotations.NullMarked;

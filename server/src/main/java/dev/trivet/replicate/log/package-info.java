/**
 * The format of a log entry, the node's part in writing Raft's files ({@code RaftDisk}), and the
 * checks of Raft's rules ({@code RaftInvariants}).
 */
@NullMarked
package dev.trivet.replicate.log;

import org.jspecify.annotations.NullMarked;

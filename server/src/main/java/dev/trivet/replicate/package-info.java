/**
 * The one door to the replicated state: {@link dev.trivet.replicate.CommandLog#propose} and {@link
 * dev.trivet.replicate.CommandLog#readBarrier}.
 *
 * <p>Start reading at {@link dev.trivet.replicate.Replica}, which wires Apache Ratis and what
 * stands around it. The way of a write: {@code Forwarding} hands the commands of a follower to the
 * leader, {@code GroupCommit} makes one entry of all that wait there, {@code PromptAppender} sends
 * it to each follower, {@code ReplicatedState} has the state machine apply it once it is committed.
 * The way of a read: {@code ReadBarriers} finds out whether a majority knows no later leader than
 * this node, once for all who wait, and {@code AppliedIndex} waits until this node is as far.
 *
 * <p>Ratis's defaults lose data, memory or time in places. What is done about it: {@code
 * RaftSettings}; {@code RaftTransport}, by which Ratis speaks over the nodes' own network, and
 * which sees to it that terms, votes and entries are on disk before anybody is told of them ({@code
 * DurableVotes}, {@code DurableEntries}); and what a start has to mend before Ratis looks at its
 * folder ({@code VoteCopy}, {@code TornTail}, {@code CoveredSegment}, {@code MembersFile}). Each
 * entry takes less time for {@code SegmentChannel} and {@code PromptAnswers}.
 *
 * <p>Snapshots are checkpoints of the store ({@code SnapshotFolders}), sent by {@code
 * SnapshotSender}; {@code KeptLog} keeps the entries behind them for as long as somebody needs
 * them. Members come and go by {@code Membership}: who wants to join waits at the {@code Door}.
 *
 * <p>Who watches: {@code LifeWatch} ends a node that must not go on, {@code LeaderLoss} has another
 * one lead when the leader's process is gone, {@code StalledDisk} when its disk stands still,
 * {@code DigestComparison} finds nodes whose states differ.
 *
 * <p>Guarantees: a command that was answered is on the disks of a majority and applied here, once;
 * a read behind the barrier sees all that was answered before it began. The only package that
 * imports Ratis. It must not know what commands mean.
 */
@NullMarked
package dev.trivet.replicate;

import org.jspecify.annotations.NullMarked;

/**
 * Extents: immutable files of volume and object data, replicated to a majority outside the Raft
 * log.
 *
 * <p>Start reading at {@code ExtentStorage} and its implementation {@code QuorumExtents}. {@code
 * QuorumUpload} cuts an upload into chunks, which the package {@code quorum} sends to the holders.
 * There, {@code FramedRequests} receives them. Reads use {@code LocalExtents}, and {@code
 * PeerReads} if the local copy is missing or damaged. {@code ExtentFormat} is the file layout, and
 * {@code ExtentService} serves the other nodes.
 *
 * <p>In the background, {@code MissingFetcher} copies the extents that this node lacks, {@code
 * Scrubber} verifies checksums, and {@code ExtentGarbageCollector} unlinks unreferenced files. Each
 * has its own thread.
 *
 * <p>With a layout, {@code placement} says which three members hold an extent, and {@code moves}
 * copies and unlinks partitions. Without one, all members store everything and the voters are the
 * holders.
 *
 * <p>Guarantees: a completed extent and its directory entry are fsynced on a majority of its
 * holders. Every byte is checksummed before it is served. A file that a command may still reference
 * is not unlinked. An extent is <em>staged</em> while it is complete on disk but not yet in the
 * state.
 *
 * <p>Methods block and are meant for virtual threads; {@code Disk} limits concurrent I/O. The apply
 * thread calls only {@code LocalExtents#isHere}.
 */
@NullMarked
package dev.trivet.extents;

import org.jspecify.annotations.NullMarked;

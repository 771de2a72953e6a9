/**
 * What a mount of a shared volume does beside serving calls.
 *
 * <p>Start at {@link dev.trivet.files.sharing.SharedVolume}, which runs the threads. The cluster
 * numbers the proposals that it commits. {@code Invalidation} applies them to this mount's cache
 * and its front end's, and {@code Acknowledger} then acknowledges them. A proposal that changes a
 * name, and the close of a written file, return only when every other mount has acknowledged the
 * change or lost its session. So whatever is cached may be served without a request, as long as the
 * session is certainly live; the front end checks that before it responds.
 *
 * <p>{@code Grants} gains ownership and {@code DelegationReturner} gives it up. While an owner uses
 * an inode, no other mount caches, opens or locks it.
 *
 * <p>Locks are taken in the order of {@link dev.trivet.files.threads.LockRank}.
 */
@NullMarked
package dev.trivet.files.sharing;

import org.jspecify.annotations.NullMarked;

/**
 * Replaces pods that cannot use their volumes any more, which Kubernetes does late or never.
 *
 * <p>{@link dev.trivet.csi.pods.Failover} runs on the leader and deletes the pods of a lost server.
 * {@link dev.trivet.csi.pods.DeadMountRepair} runs on every server. Only a pod that has a
 * controller is deleted, and always by its UID, so a late or repeated request cannot hit its
 * replacement.
 *
 * <p>A pod never shares an exclusive volume with its replacement: {@link
 * dev.trivet.csi.internal.pods.Fence} ends its session before a failover deletes it, and {@link
 * dev.trivet.csi.internal.pods.DeletedPods} covers forced deletions by others.
 */
@NullMarked
package dev.trivet.csi.pods;

import org.jspecify.annotations.NullMarked;

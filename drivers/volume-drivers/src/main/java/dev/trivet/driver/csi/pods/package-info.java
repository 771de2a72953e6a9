/**
 * Replaces pods that cannot use their volumes any more, which Kubernetes does late or never.
 *
 * <p>{@link dev.trivet.driver.csi.pods.Failover} runs on the leader and deletes the pods of a lost
 * server. {@link dev.trivet.driver.csi.pods.DeadMountRepair} runs on every server. Only a pod that
 * has a controller is deleted, and always by its UID, so a late or repeated request cannot hit its
 * replacement.
 *
 * <p>A pod never shares an exclusive volume with its replacement: {@link
 * dev.trivet.driver.csi.pods.Fence} ends its session before a failover deletes it, and {@link
 * dev.trivet.driver.csi.pods.DeletedPods} covers forced deletions by others.
 */
@NullMarked
package dev.trivet.driver.csi.pods;

import org.jspecify.annotations.NullMarked;

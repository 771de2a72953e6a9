/**
 * The gRPC services of the Container Storage Interface, and the one by which kubelet finds them.
 * They never call Kubernetes and keep no state: that is in the cluster and in the mount table.
 * Start reading at {@code ControllerService} and {@code NodeService}. Calls block, and run
 * concurrently.
 */
@NullMarked
package dev.trivet.driver.csi.services;

import org.jspecify.annotations.NullMarked;

/**
 * A small client of the Kubernetes API, and the parts that controllers are built from: a watch
 * cache, a leader election and reconciler threads. Start reading at {@code KubernetesApi}. It knows
 * nothing of Trivet.
 */
@NullMarked
package dev.trivet.driver.csi.kubernetes;

import org.jspecify.annotations.NullMarked;

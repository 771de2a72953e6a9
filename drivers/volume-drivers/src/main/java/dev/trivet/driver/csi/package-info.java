/**
 * The CSI driver, which gives Kubernetes pods their volumes. Start reading at {@code CsiDriver},
 * which owns the other parts. Mounts, their handover and the keeper are those of the Docker driver.
 */
@NullMarked
package dev.trivet.driver.csi;

import org.jspecify.annotations.NullMarked;

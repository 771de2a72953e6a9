/** The Kubernetes claim in a volume's record. */
@NullMarked
package dev.trivet.state.volumes.internal.claims;

import org.jspecify.annotations.NullMarked;

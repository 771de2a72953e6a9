/** Records each volume's claim, rebuilds its manifests, and reclaims released volumes. */
@NullMarked
package dev.trivet.csi.internal.claims;

import org.jspecify.annotations.NullMarked;

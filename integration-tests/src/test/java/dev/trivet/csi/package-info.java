/** Tests of the CSI driver and its controller against a real node. */
@NullMarked
package dev.trivet.csi;

import org.jspecify.annotations.NullMarked;

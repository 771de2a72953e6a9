/** Tests of the CSI driver and its controller against a real node. */
@NullMarked
package dev.trivet.driver.csi;

import org.jspecify.annotations.NullMarked;

/** The pods that use volumes, and what happens to their mounts when they are deleted or lost. */
@NullMarked
package dev.trivet.csi.internal.pods;

import org.jspecify.annotations.NullMarked;

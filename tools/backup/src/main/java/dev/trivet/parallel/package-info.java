/** Runs the transfers of a command side by side, which hides the latency of networks and disks. */
@NullMarked
package dev.trivet.parallel;

import org.jspecify.annotations.NullMarked;

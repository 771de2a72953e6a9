/** The rules for which competitor may end a mount that has stopped renewing its lease. */
@NullMarked
package dev.trivet.state.volumes.internal.fencing;

import org.jspecify.annotations.NullMarked;

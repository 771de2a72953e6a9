/** A shared mount's reads of metadata. */
@NullMarked
package dev.trivet.state.volumes.internal.reads;

import org.jspecify.annotations.NullMarked;

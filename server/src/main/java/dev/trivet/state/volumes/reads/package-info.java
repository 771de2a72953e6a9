/**
 * The reads for mounts that combine several queries of a volume. They work on one view, on any
 * thread, and apply does not use them.
 */
@NullMarked
package dev.trivet.state.volumes.reads;

import org.jspecify.annotations.NullMarked;

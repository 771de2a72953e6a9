/** The names that {@code peer.internal.frames} had in 0.3.0. */
@NullMarked
package dev.trivet.api.port.frames;

import org.jspecify.annotations.NullMarked;

/**
 * Framed connections to single nodes, whose sockets the calling thread uses itself. Start at {@link
 * dev.trivet.client.internal.frames.FrameClient}. Not part of the API.
 */
@NullMarked
package dev.trivet.client.internal.frames;

import org.jspecify.annotations.NullMarked;

/**
 * Passes the requests of framed connections to their handlers, with the authenticated caller. Start
 * at {@link dev.trivet.api.frames.FrameRouter}.
 */
@NullMarked
package dev.trivet.api.frames;

import org.jspecify.annotations.NullMarked;

/**
 * The wire format of framed connections, shared by nodes and clients. Start at {@link
 * dev.trivet.frames.Frames}. Nothing here blocks or starts a thread. Not part of the API.
 */
@NullMarked
package dev.trivet.frames;

import org.jspecify.annotations.NullMarked;

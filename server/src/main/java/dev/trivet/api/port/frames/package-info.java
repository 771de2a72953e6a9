/**
 * Framed connections on the client port. An event loop reads the credential ({@code
 * FrameHandshake}). Once it is accepted, the socket leaves Netty and gets a thread of its own,
 * which reads a request, handles it and responds ({@code ServedConnection}). So a request costs one
 * wake-up, and may block. Start at {@link dev.trivet.api.port.frames.FrameConnections}.
 */
@NullMarked
package dev.trivet.api.port.frames;

import org.jspecify.annotations.NullMarked;

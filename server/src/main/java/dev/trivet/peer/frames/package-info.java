/**
 * Framed connections on the client port and the peer port. An event loop reads the credential
 * ({@code FrameHandshake}). Once it is accepted, the socket leaves Netty and gets a thread of its
 * own, which reads a request, handles it and responds ({@code ServedConnection}). So a request
 * costs one wake-up, and may block. Start at {@link dev.trivet.peer.frames.FrameConnections}.
 *
 * <p>{@code PeerConnection} is the calling side between nodes. Large frames are held in {@code
 * FrameBuffer}s, which each use takes from its own {@code BufferQuota}.
 */
@NullMarked
package dev.trivet.peer.frames;

import org.jspecify.annotations.NullMarked;

package dev.trivet.api.frames;

import dev.trivet.api.auth.ConnectionCaller;
import dev.trivet.peer.internal.frames.FrameService;
import io.grpc.Attributes;
import java.nio.ByteBuffer;

/**
 * A request. Its buffers are direct, and are reused once the response has been sent.
 *
 * @param payload complete, and with a verified checksum
 * @param buffers lends a buffer of a given size for the response; it holds old bytes
 */
public record FrameCall(
    ConnectionCaller caller,
    Attributes connection,
    ByteBuffer payload,
    FrameService.Buffers buffers) {}

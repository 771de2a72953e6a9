package dev.trivet.peer;

import dev.trivet.api.port.grpc.PortCredentials;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.frames.FrameService;
import java.nio.ByteBuffer;

/** The handler of a peer port whose framed connections only carry streams. */
public final class NoFrames implements FrameService.Requests {
  public static final PeerServer.Framed BUT_STREAMS =
      new PeerServer.Framed(NoFrames::new, PortCredentials::ofPeerPort);

  @Override
  public void authenticate() {}

  @Override
  public ByteBuffer handle(int type, ByteBuffer payload, FrameService.Buffers buffers) {
    throw ErrorCode.UNIMPLEMENTED.exception("unknown frame type " + type);
  }
}

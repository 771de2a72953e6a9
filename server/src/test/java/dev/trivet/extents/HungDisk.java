package dev.trivet.extents;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.api.port.grpc.PortCredentials;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.peer.PeerServer;
import dev.trivet.peer.frames.FrameService;
import dev.trivet.proto.peer.ExtentStatRequest;
import dev.trivet.proto.peer.ExtentStatResponse;
import dev.trivet.proto.peer.ExtentsGrpc;
import io.grpc.stub.StreamObserver;
import java.nio.ByteBuffer;
import java.util.concurrent.CountDownLatch;

/** A node that is up, and whose disk takes nothing: writes begin there and never get on. */
final class HungDisk extends ExtentsGrpc.ExtentsImplBase implements FrameService.Requests {
  private final CountDownLatch recovered = new CountDownLatch(1);

  PeerServer.Framed framed() {
    return new PeerServer.Framed(() -> this, PortCredentials::ofPeerPort);
  }

  void recover() {
    recovered.countDown();
  }

  @Override
  public void authenticate() {}

  @Override
  public ByteBuffer handle(int type, ByteBuffer payload, FrameService.Buffers buffers) {
    if (type != ExtentFrames.BEGIN) {
      Uninterruptibles.awaitUninterruptibly(recovered);
    }
    return ByteBuffer.allocate(0);
  }

  @Override
  public void stat(ExtentStatRequest request, StreamObserver<ExtentStatResponse> answer) {
    answer.onNext(ExtentStatResponse.getDefaultInstance());
    answer.onCompleted();
  }
}

package dev.trivet.extents;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.io.Chunk;
import dev.trivet.extents.quorum.Destination;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.proto.peer.ExtentWrite;
import dev.trivet.proto.peer.ExtentWritten;
import dev.trivet.proto.peer.ExtentsGrpc;
import io.grpc.stub.BlockingClientCall;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Another node's disk over gRPC, below the feature level at which all nodes serve frames. */
final class PeerDestination implements Destination {
  /** The final fsync of up to 16 MiB gets this multiple of a frame's timeout. */
  private static final int FINISH_FACTOR = 3;

  private final Member member;
  private final Duration stall;
  private final BlockingClientCall<ExtentWrite, ExtentWritten> call;

  /**
   * @param stall the node has failed if it accepts nothing for this long
   * @param deadline for the entire upload
   */
  PeerDestination(PeerNetwork network, Member member, Duration stall, Duration deadline) {
    this.member = member;
    this.stall = stall;
    this.call =
        ExtentsGrpc.newBlockingV2Stub(network.channel(member))
            .withDeadlineAfter(deadline.toMillis(), TimeUnit.MILLISECONDS)
            .write();
  }

  @Override
  public String name() {
    return member.name();
  }

  @Override
  public boolean isVoter() {
    return member.role() == Member.Role.VOTER;
  }

  @Override
  public void begin(ExtentHeader header) {
    send(ExtentWrite.newBuilder().setHeader(header).build());
  }

  @Override
  public void write(Chunk chunk) {
    ByteBuffer data = chunk.data();
    while (data.hasRemaining()) {
      long offset = chunk.offset() + data.position();
      ByteString bytes = ByteString.copyFrom(data, Math.min(data.remaining(), Frames.MAX_BYTES));
      send(ExtentWrite.newBuilder().setFrame(Frames.frame(offset, bytes)).build());
    }
  }

  @Override
  public void finish(ExtentEnd end) {
    send(ExtentWrite.newBuilder().setEnd(end).build());
    PeerResponses.<ExtentWritten>take(
        member,
        () -> {
          call.halfClose();
          ExtentWritten written =
              call.read(FINISH_FACTOR * stall.toMillis(), TimeUnit.MILLISECONDS);
          if (written == null) {
            throw ErrorCode.UNREACHABLE.exception(member.name() + " did not confirm the extent");
          }
          return written;
        });
  }

  @Override
  public void abandon() {
    cancel();
  }

  @Override
  public void cancel() {
    call.cancel("the upload was given up", null);
  }

  private void send(ExtentWrite message) {
    boolean isSent =
        PeerResponses.take(
            member, () -> call.write(message, stall.toMillis(), TimeUnit.MILLISECONDS));
    if (!isSent) {
      throw ErrorCode.UNREACHABLE.exception(member.name() + " takes no more of the extent");
    }
  }
}

package dev.trivet.extents.quorum;

import static java.util.Objects.requireNonNull;

import dev.trivet.extents.io.Chunk;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.peer.frames.PeerConnection;
import dev.trivet.peer.frames.PeerConnections;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Another node's disk, over a framed connection that carries only this upload until it ends. */
public final class FramedDestination implements Destination {
  /** The final fsync of up to 16 MiB gets this multiple of a frame's timeout. */
  private static final int FINISH_FACTOR = 3;

  private final PeerNetwork network;
  private final Member member;
  private final Duration stall;
  private final PeerConnections.Cancellation cancellation = new PeerConnections.Cancellation();
  private @Nullable PeerConnections pool;

  /** Set while the other node has an open upload. */
  private @Nullable PeerConnection connection;

  /**
   * Does not connect yet.
   *
   * @param stall the node has failed if a frame takes this long
   */
  public FramedDestination(PeerNetwork network, Member member, Duration stall) {
    this.network = network;
    this.member = member;
    this.stall = stall;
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
    pool = network.frames(member);
    connection =
        pool.begin(ExtentFrames.BEGIN, ByteBuffer.wrap(header.toByteArray()), stall, cancellation);
  }

  @Override
  public void write(Chunk chunk) {
    PeerConnection open = requireNonNull(connection);
    open.awaitResponses(ExtentFrames.WINDOW - 1, stall);
    open.send(ExtentFrames.DATA, stall, chunk.data(), chunk.trailer());
  }

  @Override
  public void flush() {
    requireNonNull(connection).awaitResponses(0, stall);
  }

  @Override
  public void finish(ExtentEnd end) {
    PeerConnection open = requireNonNull(connection);
    open.send(ExtentFrames.END, stall, ByteBuffer.wrap(end.toByteArray()));
    open.awaitResponses(0, stall.multipliedBy(FINISH_FACTOR));
    connection = null;
    requireNonNull(pool).release(open, cancellation);
  }

  @Override
  public void abandon() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }

  @Override
  public void cancel() {
    cancellation.cancel();
  }
}

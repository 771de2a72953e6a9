package dev.trivet.replicate.transport;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election at once when the leader's process has died, instead of waiting about a second
 * for the election timeout.
 *
 * <p>The leader counts as dead if its append stream has ended and its port refuses connections. A
 * paused or unreachable leader is left to the timeout. A wrong decision costs only an unnecessary
 * election. Followers start in the order of their ids, to avoid a split vote.
 *
 * <p>Thread-safe, and never blocks the event loop.
 */
public final class LeaderFailureDetector {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderFailureDetector.class);
  private static final int CONNECT_MILLIS = 100;
  private static final long POLL_MILLIS = 20;

  /** The duration of a successful election. */
  private static final long TURN_MILLIS = 200;

  private final long timeoutNanos;
  private final AtomicLong heard = new AtomicLong();
  private final AtomicBoolean isLooking = new AtomicBoolean();
  private volatile @Nullable Seat seat;

  private record Seat(RaftServer server, RaftServer.Division division) {}

  /**
   * @param timeout how long to probe; after that, the election timeout takes over
   */
  public LeaderFailureDetector(Duration timeout) {
    this.timeoutNanos = timeout.toNanos();
  }

  /** Enables the detector. */
  public void follow(RaftServer server, RaftServer.Division division) {
    seat = new Seat(server, division);
  }

  /** Starts tracking a new incoming stream of entries. */
  Line line() {
    return new Line();
  }

  /** The state of one stream. Confined to the thread that reads it. */
  final class Line {
    private @Nullable RaftPeerId sender;

    private Line() {}

    void heard(AppendEntriesRequestProto request) {
      heard.incrementAndGet();
      if (sender == null) {
        sender = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
      }
    }

    /** Called however the stream ends, because a clean shutdown also ends a server's streams. */
    void ended() {
      Seat known = seat;
      if (sender != null && known != null && isLooking.compareAndSet(false, true)) {
        Loss loss = new Loss(known, sender, known.division.getInfo().getCurrentTerm(), heard.get());
        var _ = Thread.ofVirtual().name("leader-loss").start(() -> look(loss));
      }
    }
  }

  /**
   * @param heard the number of requests received when the stream ended
   */
  private record Loss(Seat seat, RaftPeerId leader, long term, long heard) {}

  private void look(Loss loss) {
    try {
      long begin = System.nanoTime();
      while (isStillMissed(loss) && System.nanoTime() - begin < timeoutNanos) {
        if (isGone(loss)) {
          Thread.sleep(TURN_MILLIS * turn(loss));
          if (isStillMissed(loss)) {
            stand(loss);
          }
          return;
        }
        Thread.sleep(POLL_MILLIS);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException e) {
      LOG.info("the loss of {} is left to the time-out", loss.leader, e);
    } finally {
      isLooking.set(false);
    }
  }

  private boolean isStillMissed(Loss loss) {
    DivisionInfo info = loss.seat.division.getInfo();
    return info.isFollower()
        && info.getCurrentTerm() == loss.term
        && loss.leader.equals(info.getLeaderId())
        && heard.get() == loss.heard;
  }

  private static boolean isGone(Loss loss) throws IOException {
    RaftPeer leader = loss.seat.division.getRaftConf().getPeer(loss.leader);
    if (leader == null) {
      return false;
    }
    String address = leader.getAddress();
    int colon = address.lastIndexOf(':');
    try (Socket probe = new Socket()) {
      probe.connect(
          new InetSocketAddress(
              address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))),
          CONNECT_MILLIS);
      return false;
    } catch (IOException e) {
      return isRefusal(e);
    }
  }

  /**
   * Decides by type, because the message depends on the locale. The JDK uses other types for an
   * unreachable host or network, and the probe gives up long before the kernel would.
   */
  static boolean isRefusal(IOException failure) {
    return failure instanceof ConnectException;
  }

  /** The number of followers that start an election before this one. */
  private static int turn(Loss loss) {
    List<String> followers =
        loss.seat.division.getRaftConf().getCurrentPeers().stream()
            .map(RaftPeer::getId)
            .filter(id -> !id.equals(loss.leader))
            .map(RaftPeerId::toString)
            .sorted(Comparator.naturalOrder())
            .toList();
    return Math.max(0, followers.indexOf(loss.seat.division.getId().toString()));
  }

  /** Starts an election with the request that a leader sends for a leadership transfer. */
  private static void stand(Loss loss) throws IOException {
    RaftServer.Division division = loss.seat.division;
    TermIndex last = division.getRaftLog().getLastEntryTermIndex();
    if (last == null || division.getRaftConf().getPeer(division.getId()) == null) {
      return;
    }
    LOG.info("{} is gone: standing for election in its place", loss.leader);
    var _ =
        loss.seat.server.startLeaderElection(
            StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(
                    RaftRpcRequestProto.newBuilder()
                        .setRequestorId(loss.leader.toByteString())
                        .setReplyId(division.getId().toByteString())
                        .setRaftGroupId(
                            ProtoUtils.toRaftGroupIdProtoBuilder(
                                division.getMemberId().getGroupId())))
                .setLeaderLastEntry(last.toProto())
                .build());
  }
}

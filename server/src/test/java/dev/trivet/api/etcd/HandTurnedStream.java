package dev.trivet.api.etcd;

import dev.trivet.api.QuietLog;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.KnownLeader;
import dev.trivet.peer.Member;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import dev.trivet.watch.EventSource;
import dev.trivet.watch.SimulatedHub;
import java.util.List;

/** The real {@link WatchStream} of one caller, without network, threads and ticks of its own. */
public final class HandTurnedStream {
  private static final Headers HEADERS =
      new Headers(
          "00000000000000c1",
          new Member("n", "0000000000000001", "h:1", "h:2", "h:3", Member.Role.VOTER),
          new KnownLeader(new QuietLog()));

  private final Receiver<WatchResponse> receiver = new Receiver<>();
  private final EventSource source;
  private final WatchStream stream;

  public HandTurnedStream(SimulatedHub hub, EventSource source, Caller caller) {
    this.source = source;
    this.stream = new WatchStream(hub.hub(), source, HEADERS, receiver, caller);
  }

  public void send(WatchRequest request) {
    stream.onNext(request);
  }

  /** What was sent since the last call. */
  public List<WatchResponse> received() {
    return receiver.take();
  }

  /** Whether the caller reads what is sent. */
  public void setReading(boolean isReading) {
    receiver.setReady(isReading);
    if (isReading) {
      stream.resume();
    }
  }

  public boolean isReading() {
    return receiver.isReady();
  }

  public void tick() {
    stream.checkAccess();
    stream.reportProgress(source.currentRevision());
  }

  public void close() {
    var _ = stream.leave();
  }
}

package dev.trivet.peer;

import dev.trivet.errors.TrivetException;
import dev.trivet.peer.frames.FrameService;
import io.grpc.Attributes;
import java.util.function.Supplier;

/**
 * Makes the checks of {@link Handshake} once for each framed connection. Its HELLO frame has the
 * cluster id, the caller's and the receiver's incarnation and the secret's digest, separated by
 * spaces.
 */
record FramedHandshake(
    ClusterSecret secret,
    Handshake.Doorkeeper receiver,
    Supplier<FrameService.Requests> connections)
    implements FrameService {
  private static final int CLUSTER = 0;
  private static final int FROM = 1;
  private static final int TO = 2;
  private static final int SECRET = 3;

  static String hello(ClusterSecret secret, String clusterId, Member from, Member to) {
    return String.join(" ", clusterId, from.incarnation(), to.incarnation(), secret.token());
  }

  @Override
  public String identity() {
    return receiver.self().name() + "@" + receiver.self().incarnation();
  }

  @Override
  public Requests open(String hello, Attributes connection) {
    if (!secret.admits(field(hello, SECRET))) {
      throw ClusterSecret.rejection();
    }
    TrivetException rejection = receiver.check(field(hello, CLUSTER), field(hello, TO));
    if (rejection != null) {
      throw rejection;
    }
    return connections.get();
  }

  @Override
  public String sender(String hello) {
    return field(hello, FROM);
  }

  private static String field(String hello, int index) {
    String[] fields = hello.split(" ", -1);
    return index < fields.length ? fields[index] : "";
  }
}

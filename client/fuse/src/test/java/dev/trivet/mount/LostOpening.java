package dev.trivet.mount;

import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.RenewSessionRequest;
import dev.trivet.proto.api.SessionResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A cluster whose answer to the first attempt to open a session is lost; it remembers the calls.
 */
final class LostOpening extends GrantedSessions {
  private final List<String> calls = new CopyOnWriteArrayList<>();

  /** What was asked for, each with the session's id. */
  List<String> calls() {
    return List.copyOf(calls);
  }

  @Override
  public void openSession(OpenSessionRequest request, StreamObserver<SessionResponse> answer) {
    calls.add("open " + request.getSessionId());
    if (calls.size() == 1) {
      answer.onError(Status.UNAVAILABLE.asRuntimeException());
    } else {
      super.openSession(request, answer);
    }
  }

  @Override
  public void renewSession(RenewSessionRequest request, StreamObserver<SessionResponse> answer) {
    calls.add("renew " + request.getSessionId());
    super.renewSession(request, answer);
  }
}

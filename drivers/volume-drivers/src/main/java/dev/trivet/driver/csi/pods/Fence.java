package dev.trivet.driver.csi.pods;

import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.session.SessionGrant;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import io.grpc.StatusRuntimeException;
import java.time.Duration;

/**
 * Takes an exclusive volume from a lost server, whose mount would otherwise continue when it
 * returns.
 */
public record Fence(TrivetClient client) {
  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(6);

  /**
   * Competes for the volume, as a mount would, and releases it again. What the old mount has synced
   * is kept.
   *
   * @throws dev.trivet.errors.TrivetException VOLUME_IN_USE if its session is live
   */
  public void endLapsedSession(String volume) {
    OpenSessionRequest request =
        SessionGrant.request(volume, "the CSI driver's failover", TIME_TO_LIVE).build();
    var _ = SessionGrant.open(client.channel(), request, TIME_TO_LIVE, System::nanoTime);
    try {
      var _ =
          VolumesGrpc.newBlockingStub(client.channel())
              .withDeadlineAfter(TIME_TO_LIVE)
              .closeSession(
                  CloseSessionRequest.newBuilder().setSessionId(request.getSessionId()).build());
    } catch (StatusRuntimeException _) {
      // The session expires by itself.
    }
  }
}

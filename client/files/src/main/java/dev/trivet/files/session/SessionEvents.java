package dev.trivet.files.session;

import dev.trivet.client.internal.session.SessionListener;
import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.errors.Outage;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.callers.Caller;
import dev.trivet.files.data.DataPath;
import dev.trivet.posix.DelegationRules;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.SessionResponse;
import dev.trivet.proto.sessions.MountSessionsGrpc;
import dev.trivet.proto.sharing.SharedMountsGrpc;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the events of a mount's session, and passes on those that its data path depends on. */
record SessionEvents(String volume, DataPath data, Outage outage) implements SessionListener {
  private static final Logger LOG = LoggerFactory.getLogger(SessionEvents.class);

  /** A shared mount makes these all the time, so only their failures show that it waits. */
  private static final Set<String> BACKGROUND_CALLS =
      Set.of(
          SharedMountsGrpc.getFollowChangesMethod().getFullMethodName(),
          SharedMountsGrpc.getUpdateMountMethod().getFullMethodName(),
          MountSessionsGrpc.getAcknowledgeMethod().getFullMethodName(),
          MountSessionsGrpc.getRequestLocksMethod().getFullMethodName());

  SessionEvents(String volume, DataPath data) {
    this(volume, data, new Outage());
  }

  @Override
  public void renewed(SessionResponse response) {
    data.renewed(response.getLogIndex());
    if (outage.ended()) {
      LOG.info("volume {} is connected again", volume);
    }
  }

  @Override
  public void mutated(MutateRequest request, long logIndex) {
    data.mutated(request, logIndex);
  }

  @Override
  public void callBegan(String method) {
    if (!BACKGROUND_CALLS.contains(method)) {
      data.activity().begin();
    }
  }

  @Override
  public void callEnded(String method) {
    if (!BACKGROUND_CALLS.contains(method)) {
      data.activity().end();
    }
  }

  @Override
  public void attemptFailed() {
    data.activity().waited();
  }

  @Override
  public void retrying(String method, TrivetException error) {
    LOG.debug("retrying {}", method, error);
    if (DelegationRules.isNotReturned(error)) {
      Caller.recallContinues();
    }
  }

  @Override
  public void givenUp(String method, TrivetException error) {
    LOG.error("gave up retrying {}", method, error);
  }

  @Override
  public void renewalFailed(TrivetException error) {
    if (!outage.failed(SessionRetries.isOutage(error.code()) ? "unavailable" : error.code())) {
      return;
    }
    LOG.warn("a renewal of volume {} failed: {}; retrying", volume, error.getMessage());
  }

  @Override
  public void lost() {
    LOG.error(
        "the session of volume {} is over: a mount returns EIO from now on, and a Java file system needs a new session",
        volume);
  }

  @Override
  public void closeFailed(TrivetException error) {
    LOG.warn("volume {} becomes free when its session expires", volume, error);
  }
}

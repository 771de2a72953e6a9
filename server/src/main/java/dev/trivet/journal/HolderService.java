package dev.trivet.journal;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.PeerErrors;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalHoldersGrpc;
import dev.trivet.proto.journal.JournalPosition;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalTail;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.state.journals.JournalInvariant;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves a {@link JournalHolder} to mounts and to the leader. If a request is ahead of this node,
 * it waits for a read barrier first. Methods block.
 */
public final class HolderService extends JournalHoldersGrpc.JournalHoldersImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(HolderService.class);

  private volatile boolean isFailing;
  private final JournalHolder holder;
  private final Supplier<AppliedJournals> applied;
  private final CommandLog log;

  public HolderService(JournalHolder holder, Supplier<AppliedJournals> applied, CommandLog log) {
    this.holder = holder;
    this.applied = applied;
    this.log = log;
  }

  /**
   * As {@link JournalHolder#append}.
   *
   * @param authorize throws unless the caller may write through the request's session
   */
  public void append(JournalAppend request, Runnable authorize) {
    try {
      if (!holder.isStarted() || request.getEpoch() > applied.get().lastEpoch()) {
        catchUp();
      }
      authorize.run();
      appendOrCatchUp(request);
      if (isFailing) {
        isFailing = false;
        LOG.info("the journal can be written again");
      }
    } catch (JournalInvariant.Violation e) {
      throw reported(e);
    } catch (IOException e) {
      // Mounts continue with the other holders, so only this node can report it.
      if (!isFailing && !(e instanceof ClosedChannelException)) {
        isFailing = true;
        LOG.warn("failed to write the journal: {}", e.toString());
      }
      throw ErrorCode.INTERNAL.exception("failed to write the journal: " + e, e);
    }
  }

  private void appendOrCatchUp(JournalAppend request) throws IOException {
    try {
      holder.append(request);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.PRECONDITION_FAILED) {
        throw e;
      }
      // The mount skips entries once their checkpoint is committed.
      catchUp();
      holder.append(request);
    }
  }

  /** As {@link JournalHolder#tail}. */
  JournalTail tail(JournalPosition position) {
    try {
      JournalRecord known = applied.get().find(position.getVolumeId(), position.getEpoch());
      if (!holder.isStarted() || known == null || known.getState() != JournalRecord.State.SEALED) {
        catchUp();
      }
      return holder.tail(position);
    } catch (JournalInvariant.Violation e) {
      throw reported(e);
    } catch (IOException e) {
      throw ErrorCode.INTERNAL.exception("failed to read the journal: " + e, e);
    }
  }

  @Override
  public void readTail(JournalPosition request, StreamObserver<JournalTail> observer) {
    try {
      observer.onNext(tail(request));
      observer.onCompleted();
    } catch (TrivetException e) {
      observer.onError(PeerErrors.toStatus(e));
    }
  }

  /** Callers go on with the other holders, so a violation would otherwise stay unnoticed. */
  private static JournalInvariant.Violation reported(JournalInvariant.Violation violation) {
    LOG.error("the journal has a bug; please report it", violation);
    return violation;
  }

  /** Passes a read barrier, and starts the holder. */
  public void catchUp() throws IOException {
    var _ = JournalBarrier.await(log.readBarrier());
    holder.start();
  }
}

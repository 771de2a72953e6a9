package dev.trivet.state.requests;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.RequestAnswer;
import dev.trivet.proto.log.RequestId;
import dev.trivet.state.entry.DeepMessages;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.journals.Journals;
import dev.trivet.store.Table;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The last response on each request slot ("lane") of each client.
 *
 * <p>A client retries a request whose outcome it does not know. The retry has the same id and gets
 * the first outcome. A request that arrives after its slot's next request was applied is rejected,
 * because its client has given up on it.
 *
 * <p>If a client's record has expired and it says that it had one, its request is rejected as a
 * possible duplicate. A client that never got a response cannot say so, and its first request
 * counts as new. That is wrong only if the log's time jumps by {@link RequestClients#TTL_MILLIS}
 * between two attempts.
 *
 * <p>Rejections are recorded too; otherwise a retry could do what was reported to the caller as not
 * done.
 *
 * <p>Sources: Ongaro, Consensus: Bridging Theory and Practice, 6.3; the session slots of NFS 4.1
 * (RFC 8881, 2.10.6).
 */
public final class DeduplicationTable {
  static final int CLIENT_BYTES = 16;
  static final int MAX_LANES = 1_024;

  /** A larger response is not stored. A retry then only learns that the request was applied. */
  static final int MAX_RESPONSE_BYTES = 64 << 10;

  private DeduplicationTable() {}

  /** Does the work and returns its outcome, or returns the stored outcome for a retry. */
  public static Outcome once(EntryContext context, RequestId id, Supplier<Outcome> work) {
    if (id.getClient().size() != CLIENT_BYTES
        || Integer.compareUnsigned(id.getLane(), MAX_LANES) >= 0
        || id.getSequence() == 0) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "a request's id has %d bytes, a lane below %d and a sequence: got %d bytes, lane %s, sequence %s"
              .formatted(
                  CLIENT_BYTES,
                  MAX_LANES,
                  id.getClient().size(),
                  Integer.toUnsignedString(id.getLane()),
                  Long.toUnsignedString(id.getSequence())));
    }
    byte[] client = id.getClient().toByteArray();
    if (!RequestClients.meet(context, client, id.getIsClientKnown())) {
      return EntryContext.reject(ErrorCode.REQUEST_FORGOTTEN);
    }
    byte[] row = RequestRows.lane(client, id.getLane());
    @Nullable RequestAnswer last = read(context.rows().get(Table.REQUEST, row));
    if (last != null) {
      int order = Long.compareUnsigned(id.getSequence(), last.getSequence());
      if (order == 0) {
        return last.hasOutcome()
            ? last.getOutcome()
            : EntryContext.reject(ErrorCode.ANSWER_FORGOTTEN);
      }
      if (order < 0) {
        return EntryContext.reject(
            ErrorCode.REQUEST_FORGOTTEN,
            "request %s comes too late: the lane's last is %s"
                .formatted(
                    Long.toUnsignedString(id.getSequence()),
                    Long.toUnsignedString(last.getSequence())));
      }
    }
    Outcome outcome = work.get();
    if (Journals.isWaiting(outcome)) {
      // Not recorded, because the request is repeated with the same id.
      return outcome;
    }
    RequestAnswer.Builder response = RequestAnswer.newBuilder().setSequence(id.getSequence());
    if (outcome.getSerializedSize() <= MAX_RESPONSE_BYTES) {
      response.setOutcome(outcome);
    }
    context.rows().put(Table.REQUEST, row, response.build().toByteArray());
    return outcome;
  }

  private static @Nullable RequestAnswer read(byte @Nullable [] row) {
    if (row == null) {
      return null;
    }
    try {
      return DeepMessages.read(RequestAnswer.parser(), ByteBuffer.wrap(row));
    } catch (IOException e) {
      throw new IllegalStateException("the row of a request's response cannot be read", e);
    }
  }
}

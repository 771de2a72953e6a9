package dev.trivet.api.volumes;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.api.auth.ConnectionCaller;
import dev.trivet.api.frames.FrameCall;
import dev.trivet.api.frames.FrameHandler;
import dev.trivet.errors.ErrorCode;
import dev.trivet.journal.HolderService;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.state.volumes.VolumeQueries;
import java.nio.ByteBuffer;

/** Authorizes a mount's journal frames, and passes them to this node's holder. */
public final class JournalAppends implements FrameHandler {
  private record Writer(long sessionId) {}

  private final HolderService holder;

  public JournalAppends(HolderService holder) {
    this.holder = holder;
  }

  @Override
  public ByteBuffer handle(FrameCall call) {
    JournalAppend request = parse(call.payload());
    holder.append(request, () -> authorize(call.caller(), request.getSessionId()));
    return ByteBuffer.allocate(0);
  }

  private static void authorize(ConnectionCaller connection, long sessionId) {
    var _ =
        connection.authorize(
            new Writer(sessionId),
            (caller, rows) -> {
              SessionRecord session = VolumeQueries.requireSession(rows, sessionId);
              caller.storage(rows).requireWrite(session);
              return session;
            });
  }

  private static JournalAppend parse(ByteBuffer payload) {
    try {
      return JournalAppend.parseFrom(payload);
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.UNREADABLE_REQUEST.exception("the journal frame cannot be parsed", e);
    }
  }
}

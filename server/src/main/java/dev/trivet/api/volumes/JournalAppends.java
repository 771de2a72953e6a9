package dev.trivet.api.volumes;

import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.api.auth.ConnectionCaller;
import dev.trivet.api.frames.FrameCall;
import dev.trivet.api.frames.FrameHandler;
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
    JournalAppend request =
        FramedRequest.parse(
                JournalAppend.getDefaultInstance(), UnsafeByteOperations.unsafeWrap(call.payload()))
            .message();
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
}

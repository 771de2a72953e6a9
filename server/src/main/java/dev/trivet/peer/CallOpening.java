package dev.trivet.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.frames.FrameService;
import dev.trivet.peer.frames.MessageStream;
import io.grpc.ServerMethodDefinition;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a member's framed connection become one of the {@link FramedCalls}, and passes all other
 * requests on. Confined to the connection's thread.
 */
final class CallOpening implements FrameService.Requests {
  private final Map<String, ServerMethodDefinition<?, ?>> methods;
  private final FrameService.Requests others;
  private @Nullable ServerMethodDefinition<?, ?> opened;

  /**
   * @param methods by their full names
   */
  CallOpening(Map<String, ServerMethodDefinition<?, ?>> methods, FrameService.Requests others) {
    this.methods = methods;
    this.others = others;
  }

  @Override
  public void authenticate() {
    others.authenticate();
  }

  @Override
  public ByteBuffer handle(int type, ByteBuffer payload, FrameService.Buffers buffers) {
    if (type != MessageStream.OPEN) {
      return others.handle(type, payload, buffers);
    }
    opened = methods.get(UTF_8.decode(payload).toString());
    if (opened == null) {
      throw ErrorCode.UNIMPLEMENTED.exception("the node has no such stream");
    }
    return ByteBuffer.allocate(0);
  }

  @Override
  public @Nullable Consumer<MessageStream> messageHandler() {
    ServerMethodDefinition<?, ?> method = opened;
    return method == null ? null : stream -> ServedCall.serve(method, stream);
  }

  @Override
  public Duration idleTimeout() {
    return others.idleTimeout();
  }

  @Override
  public void close() {
    others.close();
  }
}

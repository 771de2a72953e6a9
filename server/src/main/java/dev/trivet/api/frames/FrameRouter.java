package dev.trivet.api.frames;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.ConnectionCaller;
import dev.trivet.api.edge.Statuses;
import dev.trivet.api.port.frames.FrameService;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.Frames;
import dev.trivet.peer.Member;
import io.grpc.Attributes;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** The handlers of a node by frame type. Thread-safe once the port has started. */
public final class FrameRouter implements FrameService {
  private final @Nullable FrameHandler[] handlers = new FrameHandler[256];
  private final Member self;
  private final AuthInterceptor guard;

  public FrameRouter(Member self, AuthInterceptor guard) {
    this.self = self;
    this.guard = guard;
    register(Frames.PING, _ -> ByteBuffer.allocate(0));
  }

  /**
   * Adds a handler, before the port starts. Types 4 to 15 are for extents, and 16 to 31 for
   * journals.
   */
  public void register(int type, FrameHandler handler) {
    if (type <= Frames.HELLO || handlers[type] != null) {
      throw new IllegalArgumentException("frame type " + type + " is taken");
    }
    handlers[type] = handler;
  }

  @Override
  public String identity() {
    return self.name() + "@" + self.incarnation();
  }

  @Override
  public Requests open(String token, Attributes connection) {
    ConnectionCaller caller = new ConnectionCaller(guard, token, connection);
    return new Requests() {
      @Override
      public void authenticate() {
        caller.requireUser();
      }

      @Override
      public ByteBuffer handle(int type, ByteBuffer payload, IntFunction<ByteBuffer> buffers) {
        return route(type, new FrameCall(caller, connection, payload, buffers));
      }
    };
  }

  private ByteBuffer route(int type, FrameCall call) {
    FrameHandler handler = handlers[type];
    if (handler == null) {
      throw ErrorCode.UNIMPLEMENTED.exception("unknown frame type " + type);
    }
    try {
      return handler.handle(call);
    } catch (RuntimeException e) {
      throw errorOf(e);
    }
  }

  /** The error that a client gets for a handler's exception. */
  public static TrivetException errorOf(RuntimeException failure) {
    return failure instanceof BufferUnderflowException
        ? ErrorCode.UNREADABLE_REQUEST.exception("a frame is too short", failure)
        : Statuses.classify(failure);
  }
}

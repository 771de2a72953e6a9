package dev.trivet.api.frames;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.ConnectionCaller;
import dev.trivet.api.edge.Statuses;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.Frames;
import dev.trivet.peer.Member;
import dev.trivet.peer.frames.FrameService;
import dev.trivet.store.StoreException;
import io.grpc.Attributes;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The handlers of a node by frame type. Thread-safe once the port has started. */
public final class FrameRouter implements FrameService {
  private final @Nullable FrameHandler[] handlers = new FrameHandler[256];
  private final Map<Integer, Supplier<ConnectionHandler>> factories = new HashMap<>();
  private final Member self;
  private final AuthInterceptor guard;

  public FrameRouter(Member self, AuthInterceptor guard) {
    this.self = self;
    this.guard = guard;
    register(Frames.PING, _ -> ByteBuffer.allocate(0));
  }

  /**
   * Adds a handler, before the port starts. Types 4 to 15 are for extents, 16 to 31 for journals,
   * and the rest for sessions.
   */
  public void register(int type, FrameHandler handler) {
    requireFree(type);
    handlers[type] = handler;
  }

  /** The same for types that share a handler, of which each connection gets its own. */
  public void registerPerConnection(List<Integer> types, Supplier<ConnectionHandler> factory) {
    for (int type : types) {
      requireFree(type);
      factories.put(type, factory);
    }
  }

  private void requireFree(int type) {
    if (type <= Frames.HELLO || handlers[type] != null || factories.containsKey(type)) {
      throw new IllegalArgumentException("frame type " + type + " is taken");
    }
  }

  @Override
  public String identity() {
    return self.name() + "@" + self.incarnation();
  }

  @Override
  public Requests open(String token, Attributes connection) {
    ConnectionCaller caller = new ConnectionCaller(guard, token, connection);
    Map<Supplier<ConnectionHandler>, ConnectionHandler> own = new HashMap<>();
    return new Requests() {
      @Override
      public void authenticate() {
        try {
          caller.requireUser();
        } catch (StoreException e) {
          // The store is closed, or its failure stops the node.
          throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
        }
      }

      @Override
      public ByteBuffer handle(int type, ByteBuffer payload, Buffers buffers) {
        Supplier<ConnectionHandler> factory = factories.get(type);
        FrameHandler handler =
            factory == null
                ? handlers[type]
                : call -> own.computeIfAbsent(factory, Supplier::get).handle(type, call);
        return route(type, handler, new FrameCall(caller, connection, payload, buffers));
      }

      @Override
      public @Nullable StreamHandler successor() {
        for (ConnectionHandler handler : own.values()) {
          StreamHandler successor = handler.successor();
          if (successor != null) {
            return successor;
          }
        }
        return null;
      }

      @Override
      public void close() {
        own.values().forEach(ConnectionHandler::close);
      }
    };
  }

  private static ByteBuffer route(int type, @Nullable FrameHandler handler, FrameCall call) {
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

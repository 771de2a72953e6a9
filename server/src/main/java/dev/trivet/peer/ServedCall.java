package dev.trivet.peer;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.frames.MessageStream;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The serving end of one of the {@link FramedCalls}. The handler gets the requests on the
 * connection's thread, and may respond on any.
 */
final class ServedCall<Q, A> extends ServerCall<Q, A> {
  private static final Logger LOG = LoggerFactory.getLogger(ServedCall.class);

  private final MethodDescriptor<Q, A> method;
  private final MessageStream stream;
  private volatile boolean isClosed;
  private volatile boolean isCancelled;

  private ServedCall(MethodDescriptor<Q, A> method, MessageStream stream) {
    this.method = method;
    this.stream = stream;
  }

  /** Returns when the connection has ended. */
  static <Q, A> void serve(ServerMethodDefinition<Q, A> definition, MessageStream stream) {
    ServedCall<Q, A> call = new ServedCall<>(definition.getMethodDescriptor(), stream);
    Listener<Q> handler = definition.getServerCallHandler().startCall(call, new Metadata());
    try {
      call.receiveAll(handler);
    } catch (IOException e) {
      LOG.debug("a stream of {} has ended", call.method.getFullMethodName(), e);
    } catch (RuntimeException e) {
      LOG.error("failed to serve {}", call.method.getFullMethodName(), e);
    }
    if (call.isClosed) {
      handler.onComplete();
    } else {
      call.isCancelled = true;
      handler.onCancel();
    }
  }

  private void receiveAll(Listener<Q> handler) throws IOException {
    Runnable onReady = handler::onReady;
    while (!isClosed) {
      ByteString request = stream.receive(onReady);
      if (request == null) {
        handler.onHalfClose();
      } else {
        handler.onMessage(FramedCalls.decode(method.getRequestMarshaller(), request));
      }
    }
  }

  @Override
  public void request(int messages) {
    // Every request is delivered.
  }

  @Override
  public void sendHeaders(Metadata headers) {
    // These calls have none.
  }

  @Override
  public void sendMessage(A message) {
    stream.send(FramedCalls.encode(requireNonNull(message)));
  }

  @Override
  public boolean isReady() {
    return stream.isReady();
  }

  /** If responses are still queued, the caller sees a broken connection instead. */
  @Override
  public void close(Status status, Metadata trailers) {
    isClosed = true;
    stream.finish(
        status.isOk()
            ? null
            : ErrorCode.UNREACHABLE.exception(String.valueOf(status.getDescription())));
    stream.close();
  }

  @Override
  public boolean isCancelled() {
    return isCancelled;
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method;
  }
}

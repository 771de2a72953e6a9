package dev.trivet.client.internal.frames;

import com.google.protobuf.ByteString;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.Frames;
import dev.trivet.frames.MessageReader;
import dev.trivet.frames.SessionFrames;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** {@link Messages} on a framed connection. The sending thread writes to the socket itself. */
public final class SocketMessages implements Messages {
  /** Sending and polling hold its monitor. Waiting and closing need none. */
  private final FrameConnection connection;

  /** Confined to the receiving thread. */
  private final MessageReader reader = new MessageReader();

  private SocketMessages(FrameConnection connection) {
    this.connection = connection;
  }

  /**
   * Connects to a node.
   *
   * @throws TrivetException as {@link FrameClient#connect}
   */
  public static Messages open(FrameClient client, String endpoint, Duration timeout) {
    FrameConnection connection = client.connect(endpoint, timeout);
    try {
      var _ = connection.call(SessionFrames.OPEN, timeout);
      return new SocketMessages(connection);
    } catch (RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  @Override
  public void send(int type, long number, ByteBuffer message) {
    synchronized (connection) {
      connection.sendMessage(type, number, message);
    }
    if (!connection.isFlushed()) {
      // The receiving thread sends the rest.
      connection.wakeUp();
    }
  }

  @Override
  public MessageReader.@Nullable Message receive(Duration timeout) {
    try {
      connection.awaitProgress(timeout.toNanos());
      synchronized (connection) {
        ByteBuffer payload = connection.pollFrame(ByteBuffer::allocate);
        if (payload != null && connection.type() == Frames.ERROR) {
          throw connection.error(payload);
        }
        return payload == null ? null : reader.add(connection.type(), payload);
      }
    } catch (TrivetException e) {
      close();
      throw e;
    }
  }

  @Override
  public TrivetException decodeFailure(ByteString body) {
    return connection.error(body.asReadOnlyByteBuffer());
  }

  @Override
  public void close() {
    connection.close();
  }
}

package dev.trivet.client.internal.frames;

import com.google.protobuf.ByteString;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.MessageReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A connection that carries {@link dev.trivet.frames.SessionFrames}. Any thread may send or close;
 * one receives. A method that throws {@link dev.trivet.errors.TrivetException} has closed the
 * connection.
 */
public interface Messages extends AutoCloseable {
  /** Never blocks. */
  void send(int type, long number, ByteBuffer message);

  /** The next message; null if none comes in time. May return early. */
  MessageReader.@Nullable Message receive(Duration timeout);

  /** Reads the body of a failure. */
  TrivetException decodeFailure(ByteString body);

  @Override
  void close();
}

package dev.trivet.extents;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.frames.Frames;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A plaintext framed connection to a test's own node, on which any bytes can be sent. */
public final class RawFrames implements AutoCloseable {
  private final Socket socket;
  private final DataInputStream input;

  /** Exchanges the preface and the greeting with a port on loopback. */
  public RawFrames(String address) throws IOException {
    socket =
        new Socket(
            InetAddress.getLoopbackAddress(),
            Integer.parseInt(address.substring(address.indexOf(':') + 1)));
    socket.setSoTimeout(60_000);
    input = new DataInputStream(socket.getInputStream());
    write(Frames.PREFACE.getBytes(UTF_8));
    assertThat(input.readNBytes(Frames.GREETING.length()))
        .asString(UTF_8)
        .isEqualTo(Frames.GREETING);
  }

  /** The payload of a data frame with zeros. */
  public static byte[] data(long offset, int length) {
    ByteBuffer trailer = ExtentFrames.trailer(offset, List.of(ByteBuffer.allocate(length)));
    return ByteBuffer.allocate(length + trailer.remaining()).position(length).put(trailer).array();
  }

  /** The complete and the incomplete extent files below a directory. */
  public static List<Path> extentFiles(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files
          .filter(file -> file.getFileName().toString().contains(".extent"))
          .sorted()
          .toList();
    }
  }

  static byte[] frame(int type, byte[] payload) {
    return ByteBuffer.allocate(Frames.HEADER_BYTES + payload.length)
        .put(Frames.header(type, ByteBuffer.wrap(payload)))
        .put(payload)
        .array();
  }

  public @Nullable ErrorCode hello(String credential) throws IOException {
    return call(Frames.HELLO, credential.getBytes(UTF_8));
  }

  /** Returns null on success, and UNREACHABLE if the node has closed the connection. */
  public @Nullable ErrorCode call(int type, byte[] payload) throws IOException {
    try {
      write(frame(type, payload));
    } catch (SocketException _) {
      return ErrorCode.UNREACHABLE;
    }
    return response();
  }

  void write(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
  }

  void shutdownOutput() throws IOException {
    socket.shutdownOutput();
  }

  @Nullable ErrorCode response() throws IOException {
    try {
      int length = input.readInt();
      int type = input.readByte();
      input.skipNBytes(Integer.BYTES);
      ByteBuffer payload = ByteBuffer.wrap(input.readNBytes(length));
      return type == Frames.OK ? null : Frames.decodeError(payload).code();
    } catch (EOFException | SocketException _) {
      return ErrorCode.UNREACHABLE;
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}

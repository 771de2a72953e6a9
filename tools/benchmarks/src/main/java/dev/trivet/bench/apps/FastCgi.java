package dev.trivet.bench.apps;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The web server's side of FastCGI 1.0, with one request on each connection. */
final class FastCgi {
  private static final int BEGIN_REQUEST = 1;
  private static final int END_REQUEST = 3;
  private static final int PARAMS = 4;
  private static final int STDIN = 5;
  private static final int STDOUT = 6;
  private static final int STDERR = 7;
  private static final int MAX_RECORD_BYTES = 65_535;
  private static final int MAX_RESPONSE_BYTES = 16 << 20;
  private static final int TIMEOUT_SECONDS = 120;

  private FastCgi() {}

  static Response call(Path socket, Map<String, String> parameters, byte[] body)
      throws IOException {
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      // A blocking channel has no timeout of its own.
      var _ =
          ended
              .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
              .exceptionallyCompose(_ -> close(channel));
      Channels.newOutputStream(channel).write(encode(parameters, body));
      return decode(new BufferedInputStream(Channels.newInputStream(channel), 1 << 16));
    } catch (AsynchronousCloseException e) {
      throw new IOException("PHP did not respond within " + TIMEOUT_SECONDS + " s", e);
    } finally {
      ended.complete(true);
    }
  }

  private static CompletableFuture<Boolean> close(SocketChannel channel) {
    try {
      channel.close();
      return CompletableFuture.completedFuture(false);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  static byte[] encode(Map<String, String> parameters, byte[] body) throws IOException {
    ByteArrayOutputStream pairs = new ByteArrayOutputStream();
    DataOutputStream pair = new DataOutputStream(pairs);
    for (Map.Entry<String, String> parameter : parameters.entrySet()) {
      byte[] name = parameter.getKey().getBytes(UTF_8);
      byte[] value = parameter.getValue().getBytes(UTF_8);
      // The highest bit marks the four-byte form of a length.
      pair.writeInt(name.length | Integer.MIN_VALUE);
      pair.writeInt(value.length | Integer.MIN_VALUE);
      pair.write(name);
      pair.write(value);
    }
    ByteArrayOutputStream request = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(request);
    byte[] asResponder = {0, 1, 0, 0, 0, 0, 0, 0};
    writeRecord(out, BEGIN_REQUEST, asResponder, 0, asResponder.length);
    writeStream(out, PARAMS, pairs.toByteArray());
    writeStream(out, STDIN, body);
    return request.toByteArray();
  }

  private static void writeStream(DataOutputStream out, int type, byte[] bytes) throws IOException {
    for (int offset = 0; offset < bytes.length; offset += MAX_RECORD_BYTES) {
      writeRecord(out, type, bytes, offset, Math.min(MAX_RECORD_BYTES, bytes.length - offset));
    }
    writeRecord(out, type, bytes, 0, 0);
  }

  private static void writeRecord(
      DataOutputStream out, int type, byte[] bytes, int offset, int length) throws IOException {
    out.writeByte(1); // The version.
    out.writeByte(type);
    out.writeShort(1); // The request's id.
    out.writeShort(length);
    out.writeShort(0); // No padding.
    out.write(bytes, offset, length);
  }

  static Response decode(InputStream records) throws IOException {
    DataInputStream in = new DataInputStream(records);
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    try {
      while (output.size() + errors.size() <= MAX_RESPONSE_BYTES) {
        in.skipNBytes(1);
        int type = in.readUnsignedByte();
        in.skipNBytes(2);
        byte[] content = new byte[in.readUnsignedShort()];
        int padding = in.readUnsignedByte();
        in.skipNBytes(1);
        in.readFully(content);
        in.skipNBytes(padding);
        switch (type) {
          case STDOUT -> output.writeBytes(content);
          case STDERR -> errors.writeBytes(content);
          case END_REQUEST -> {
            return Response.parse(output.toString(UTF_8), errors.toString(UTF_8));
          }
          default -> throw new IOException("PHP sent a record of the unknown type " + type);
        }
      }
    } catch (EOFException e) {
      throw new IOException("PHP closed the connection before the end of its response", e);
    }
    throw new IOException("PHP sent more than " + MAX_RESPONSE_BYTES + " bytes");
  }
}

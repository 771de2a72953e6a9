package dev.trivet.docker.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The part of HTTP/1.1 that Docker uses: one request after another on a connection. */
public final class HttpExchange {
  /** A response, whose body must be read to its end before the next request. */
  public record Response(int status, InputStream body, boolean keepsConnection) {
    public byte[] readBody(int maxBytes) throws IOException {
      byte[] bytes = body.readNBytes(maxBytes + 1);
      if (bytes.length > maxBytes) {
        throw new IOException("the response is above " + maxBytes + " bytes");
      }
      return bytes;
    }
  }

  private static final Pattern STATUS = Pattern.compile("HTTP/1\\.[01] (\\d{3}).*");
  private static final int MAX_LINE_BYTES = 16 << 10;
  private static final int CHUNK_BYTES = 64 << 10;

  private final InputStream in;
  private final OutputStream out;

  public HttpExchange(InputStream in, OutputStream out) {
    // The default buffers are small enough for the keeper's heap. Large transfers bypass them.
    this.in = new BufferedInputStream(in);
    this.out = new BufferedOutputStream(out);
  }

  public Response send(String method, String path, byte[] json) throws IOException {
    return send(method, path, "application/json", new ByteArrayInputStream(json), json.length);
  }

  /** Sends a body that has exactly {@code length} bytes. */
  public Response send(String method, String path, String type, InputStream body, long length)
      throws IOException {
    writeHead(method, path, "Content-Type: " + type + "\r\nContent-Length: " + length);
    body.transferTo(out);
    return receive();
  }

  /** Posts a tar archive of unknown length. */
  public Response upload(String path, InputStream tar) throws IOException {
    writeHead("POST", path, "Content-Type: application/x-tar\r\nTransfer-Encoding: chunked");
    byte[] buffer = new byte[CHUNK_BYTES];
    int count;
    do {
      count = tar.readNBytes(buffer, 0, buffer.length);
      write(Integer.toHexString(count) + "\r\n");
      out.write(buffer, 0, count);
      write("\r\n");
    } while (count > 0);
    return receive();
  }

  private void writeHead(String method, String path, String headers) throws IOException {
    write(method + " " + path + " HTTP/1.1\r\nHost: docker\r\n" + headers + "\r\n\r\n");
  }

  private void write(String text) throws IOException {
    out.write(text.getBytes(US_ASCII));
  }

  private Response receive() throws IOException {
    out.flush();
    Matcher first = STATUS.matcher(readLine());
    if (!first.matches()) {
      throw new IOException("the response is not HTTP");
    }
    int status = Integer.parseInt(first.group(1));
    long length = status == 204 || status == 304 ? 0 : -1;
    boolean isChunked = false;
    boolean isLast = false;
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      String header = line.toLowerCase(Locale.ROOT).replace(" ", "");
      isChunked |= header.equals("transfer-encoding:chunked");
      isLast |= header.equals("connection:close");
      if (header.startsWith("content-length:")) {
        length = parseLength(header.substring("content-length:".length()), 10);
      }
    }
    return isChunked || length >= 0
        ? new Response(status, new Body(isChunked, isChunked ? 0 : length), !isLast)
        : new Response(status, in, false);
  }

  private static long parseLength(String text, int radix) throws IOException {
    try {
      return Long.parseUnsignedLong(text, radix);
    } catch (NumberFormatException e) {
      throw new IOException("the response has an invalid length", e);
    }
  }

  private String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = in.read(); c != '\n'; c = in.read()) {
      if (c < 0) {
        throw new EOFException("the connection was closed");
      }
      if (line.append((char) c).length() > MAX_LINE_BYTES) {
        throw new IOException("the response has a line above " + MAX_LINE_BYTES + " bytes");
      }
    }
    return line.toString().strip();
  }

  /** A body of known length, or in chunks. It fails if the connection ends first. */
  private final class Body extends InputStream {
    private boolean hasMoreChunks;
    private long left;

    Body(boolean isChunked, long length) {
      this.hasMoreChunks = isChunked;
      this.left = length;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      if (left == 0 && hasMoreChunks) {
        nextChunk();
      }
      if (left <= 0) {
        return -1;
      }
      int count = in.read(buffer, offset, (int) Math.min(length, left));
      if (count < 0) {
        throw new EOFException("the connection was closed during a response");
      }
      left -= count;
      return count;
    }

    private void nextChunk() throws IOException {
      String size = readLine();
      // Every chunk but the first comes after the line end of its predecessor.
      left = parseLength(size.isEmpty() ? readLine() : size, 16);
      if (left == 0) {
        hasMoreChunks = false;
        readLine();
      }
    }
  }
}

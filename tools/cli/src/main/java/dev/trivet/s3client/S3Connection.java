package dev.trivet.s3client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * One blocking HTTP/1.1 connection to an S3 server. It connects on first use and after a failure.
 * Confined to one thread, except for {@link #close}.
 */
public final class S3Connection implements AutoCloseable {
  private static final int BUFFER_BYTES = 16 << 10;
  private static final int COPY_BYTES = 256 << 10;
  private static final int MAX_LINE_BYTES = 16 << 10;
  private static final int MAX_HEADERS = 200;
  private static final int MAX_ERROR_BYTES = 64 << 10;

  /**
   * A request without a query.
   *
   * @param resource {@code BUCKET} or {@code BUCKET/KEY}, not encoded
   * @param headers sent unsigned, so none of them may start with x-amz-
   * @param body the concatenation of these arrays
   */
  public record Request(
      String method, String resource, Map<String, String> headers, List<byte[]> body) {
    public static Request of(String method, String resource, byte[]... body) {
      return new Request(method, resource, Map.of(), List.of(body));
    }
  }

  /**
   * A response that was read to its end.
   *
   * @param headers by lower-case name
   * @param error the body of a response that is not a success
   */
  public record Response(int status, Map<String, String> headers, long bodyBytes, String error) {
    public boolean isSuccess() {
      return status / 100 == 2;
    }

    @Override
    public String toString() {
      return ("HTTP " + status + " " + error.replaceAll("(<[^>]*>|\\s)+", " ").strip()).strip();
    }
  }

  private final S3Endpoint endpoint;
  private final S3Signer signer;
  private final int timeoutMillis;
  private final byte[] buffer = new byte[COPY_BYTES];
  private volatile @Nullable Socket socket;
  private InputStream in = InputStream.nullInputStream();
  private OutputStream out = OutputStream.nullOutputStream();

  /**
   * @param timeout for connecting and for each read
   */
  public S3Connection(S3Endpoint endpoint, S3Signer signer, Duration timeout) {
    this.endpoint = endpoint;
    this.signer = signer;
    this.timeoutMillis = Math.toIntExact(timeout.toMillis());
  }

  /** Connects, unless connected. If this fails, no request was sent. */
  public void connect() throws IOException {
    if (socket != null) {
      return;
    }
    Socket opened = new Socket();
    socket = opened;
    try {
      opened.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), timeoutMillis);
      opened.setTcpNoDelay(true);
      opened.setSoTimeout(timeoutMillis);
      Socket secured = endpoint.isTls() ? secure(opened) : opened;
      in = new BufferedInputStream(secured.getInputStream(), BUFFER_BYTES);
      out = new BufferedOutputStream(secured.getOutputStream(), BUFFER_BYTES);
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  private Socket secure(Socket plain) throws IOException {
    SSLSocketFactory factory = (SSLSocketFactory) SSLSocketFactory.getDefault();
    SSLSocket tls = (SSLSocket) factory.createSocket(plain, endpoint.host(), endpoint.port(), true);
    SSLParameters parameters = tls.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    tls.setSSLParameters(parameters);
    tls.startHandshake();
    return tls;
  }

  /**
   * Sends a request, once.
   *
   * @param target receives the body of a successful response
   */
  public Response send(Request request, OutputStream target) throws IOException {
    connect();
    try {
      write(request);
      return read(request, target);
    } catch (IOException e) {
      close();
      throw e;
    } catch (NumberFormatException e) {
      close();
      throw new IOException("the response is not valid HTTP", e);
    }
  }

  private void write(Request request) throws IOException {
    String path = S3Signer.pathOf(request.resource());
    StringBuilder head = new StringBuilder(request.method() + " " + path + " HTTP/1.1\r\n");
    head.append(signer.signedHeaders(request.method(), endpoint, path, Instant.now()));
    request.headers().forEach((name, value) -> head.append(name + ":" + value + "\r\n"));
    if (request.method().equals("PUT")) {
      long length = request.body().stream().mapToLong(part -> part.length).sum();
      head.append("content-length:").append(length).append("\r\n");
    }
    out.write(head.append("\r\n").toString().getBytes(ISO_8859_1));
    for (byte[] part : request.body()) {
      out.write(part);
    }
    out.flush();
  }

  private Response read(Request request, OutputStream target) throws IOException {
    String[] statusLine = readLine().split(" ", 3);
    if (statusLine.length < 2 || !statusLine[0].startsWith("HTTP/1.")) {
      throw new ProtocolException(endpoint + " does not speak HTTP/1.1");
    }
    int status = Integer.parseInt(statusLine[1]);
    Map<String, String> headers = readHeaders();
    ByteArrayOutputStream error = new ByteArrayOutputStream();
    boolean isSuccess = status / 100 == 2;
    boolean hasBody = !request.method().equals("HEAD") && status != 204 && status != 304;
    long bytes =
        !hasBody
            ? 0
            : isSuccess
                ? readBody(headers, target, Long.MAX_VALUE)
                : readBody(headers, error, MAX_ERROR_BYTES);
    if ("close".equalsIgnoreCase(headers.get("connection"))) {
      close();
    }
    return new Response(status, headers, bytes, error.toString(UTF_8));
  }

  private Map<String, String> readHeaders() throws IOException {
    Map<String, String> headers = new HashMap<>();
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      String[] pair = line.split(":", 2);
      if (pair.length != 2 || headers.size() == MAX_HEADERS) {
        throw new ProtocolException("the response has a malformed header, or too many");
      }
      headers.put(pair[0].toLowerCase(Locale.ROOT), pair[1].strip());
    }
    return headers;
  }

  private long readBody(Map<String, String> headers, OutputStream target, long limit)
      throws IOException {
    if (!headers.containsKey("transfer-encoding")) {
      return copy(Long.parseLong(headers.getOrDefault("content-length", "0")), target, limit);
    }
    long total = 0;
    for (long size = chunkSize(); size > 0; size = chunkSize()) {
      total += copy(size, target, limit - total);
      var _ = readLine();
    }
    var _ = readHeaders();
    return total;
  }

  private long chunkSize() throws IOException {
    return Long.parseLong(readLine().split(";", 2)[0].strip(), 16);
  }

  private long copy(long bytes, OutputStream target, long limit) throws IOException {
    if (bytes > limit) {
      throw new ProtocolException("the error response is too long");
    }
    for (long left = bytes; left > 0; ) {
      int count = in.read(buffer, 0, (int) Math.min(buffer.length, left));
      if (count < 0) {
        throw new EOFException("the response's body is truncated");
      }
      target.write(buffer, 0, count);
      left -= count;
    }
    return bytes;
  }

  private String readLine() throws IOException {
    int length = 0;
    for (int c = in.read(); c != '\n'; c = in.read()) {
      if (c < 0) {
        throw new EOFException("the server closed the connection");
      }
      if (length == MAX_LINE_BYTES) {
        throw new ProtocolException("a line of the response is too long");
      }
      buffer[length++] = (byte) c;
    }
    return new String(buffer, 0, length, ISO_8859_1).strip();
  }

  /** Disconnects. A request that another thread is sending fails. */
  @Override
  public void close() {
    Socket open = socket;
    socket = null;
    if (open != null) {
      try {
        open.close();
      } catch (IOException _) {
        // The descriptor is released all the same.
      }
    }
  }
}

package dev.trivet.docker.http;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import org.apache.http.HttpException;
import org.apache.http.HttpHeaders;
import org.apache.http.HttpResponse;
import org.apache.http.HttpStatus;
import org.apache.http.config.MessageConstraints;
import org.apache.http.entity.EntityTemplate;
import org.apache.http.impl.DefaultBHttpClientConnection;
import org.apache.http.impl.DefaultConnectionReuseStrategy;
import org.apache.http.message.BasicHttpEntityEnclosingRequest;
import org.apache.http.protocol.BasicHttpContext;

/** HTTP/1.1 on a {@link Transport}: one request after another. */
final class HttpExchange extends DefaultBHttpClientConnection {
  /** A response, whose body must be read to its end before the next request. */
  record Response(int status, InputStream body, boolean keepsConnection) {
    byte[] readBody(int maxBytes) throws IOException {
      byte[] bytes = body.readNBytes(maxBytes + 1);
      if (bytes.length > maxBytes) {
        throw new IOException("the response is above " + maxBytes + " bytes");
      }
      return bytes;
    }
  }

  static final String TAR = "application/x-tar";
  static final long UNKNOWN_LENGTH = -1;

  private static final int BUFFER_BYTES = 8 << 10;
  private static final MessageConstraints LIMITS =
      MessageConstraints.custom().setMaxLineLength(16 << 10).setMaxHeaderCount(100).build();

  private final Transport transport;

  HttpExchange(Transport transport) throws IOException {
    super(BUFFER_BYTES, null, null, LIMITS);
    this.transport = transport;
    // The library requires a socket, but uses only the two streams below.
    bind(new Socket());
  }

  @Override
  protected InputStream getSocketInputStream(Socket unconnected) {
    return transport.input();
  }

  @Override
  protected OutputStream getSocketOutputStream(Socket unconnected) {
    return transport.output();
  }

  Response send(String method, String path, byte[] json) throws IOException {
    return send(method, path, "application/json", new ByteArrayInputStream(json), json.length);
  }

  /**
   * @param length of the body in bytes, or {@link #UNKNOWN_LENGTH}
   */
  Response send(String method, String path, String type, InputStream body, long length)
      throws IOException {
    BasicHttpEntityEnclosingRequest request = new BasicHttpEntityEnclosingRequest(method, path);
    request.setHeader(HttpHeaders.HOST, "docker");
    request.setHeader(HttpHeaders.CONTENT_TYPE, type);
    if (length == UNKNOWN_LENGTH) {
      request.setHeader(HttpHeaders.TRANSFER_ENCODING, "chunked");
    } else {
      request.setHeader(HttpHeaders.CONTENT_LENGTH, Long.toString(length));
    }
    request.setEntity(new EntityTemplate(body::transferTo));
    try {
      sendRequestHeader(request);
      sendRequestEntity(request);
      flush();
      return receive();
    } catch (HttpException e) {
      throw new IOException("the response is not HTTP: " + e.getMessage(), e);
    }
  }

  private Response receive() throws HttpException, IOException {
    HttpResponse response = receiveResponseHeader();
    int status = response.getStatusLine().getStatusCode();
    boolean keepsConnection =
        DefaultConnectionReuseStrategy.INSTANCE.keepAlive(response, new BasicHttpContext());
    if (status == HttpStatus.SC_NO_CONTENT || status == HttpStatus.SC_NOT_MODIFIED) {
      return new Response(status, InputStream.nullInputStream(), keepsConnection);
    }
    receiveResponseEntity(response);
    return new Response(status, response.getEntity().getContent(), keepsConnection);
  }
}

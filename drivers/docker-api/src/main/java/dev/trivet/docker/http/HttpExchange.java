package dev.trivet.docker.http;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpHeaders;
import org.apache.hc.core5.http.HttpStatus;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.DefaultConnectionReuseStrategy;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.impl.io.SocketHolder;
import org.apache.hc.core5.http.io.entity.EntityTemplate;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.apache.hc.core5.http.protocol.HttpCoreContext;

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

  private static final Http1Config LIMITS =
      Http1Config.custom().setMaxLineLength(16 << 10).setMaxHeaderCount(100).build();

  HttpExchange(Transport transport) throws IOException {
    super(LIMITS);
    // The library requires a socket, but uses only its two streams.
    bind(
        new SocketHolder(new Socket()) {
          @Override
          protected InputStream getInputStream(Socket unconnected) {
            return transport.input();
          }

          @Override
          protected OutputStream getOutputStream(Socket unconnected) {
            return transport.output();
          }
        });
  }

  Response send(String method, String path, byte[] json) throws IOException {
    return send(method, path, "application/json", new ByteArrayInputStream(json), json.length);
  }

  /**
   * @param length of the body in bytes, or {@link #UNKNOWN_LENGTH}
   */
  Response send(String method, String path, String type, InputStream body, long length)
      throws IOException {
    ClassicHttpRequest request = new BasicClassicHttpRequest(method, /* host= */ null, path);
    request.setHeader(HttpHeaders.HOST, "docker");
    request.setHeader(HttpHeaders.CONTENT_TYPE, type);
    if (length == UNKNOWN_LENGTH) {
      request.setHeader(HttpHeaders.TRANSFER_ENCODING, "chunked");
    } else {
      request.setHeader(HttpHeaders.CONTENT_LENGTH, Long.toString(length));
    }
    request.setEntity(new EntityTemplate(length, /* contentType= */ null, body::transferTo));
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
    ClassicHttpResponse response = receiveResponseHeader();
    int status = response.getCode();
    boolean keepsConnection =
        DefaultConnectionReuseStrategy.INSTANCE.keepAlive(
            /* request= */ null, response, HttpCoreContext.create());
    if (status == HttpStatus.SC_NO_CONTENT || status == HttpStatus.SC_NOT_MODIFIED) {
      return new Response(status, InputStream.nullInputStream(), keepsConnection);
    }
    receiveResponseEntity(response);
    return new Response(status, response.getEntity().getContent(), keepsConnection);
  }
}

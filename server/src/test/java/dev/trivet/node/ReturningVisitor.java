package dev.trivet.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.JdkContexts;
import java.io.IOException;
import java.security.GeneralSecurityException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** An HTTP/2 client that resumes the TLS session of its last call if possible. */
final class ReturningVisitor {
  /** The HTTP/2 preface and an empty SETTINGS frame, to which the server responds. */
  private static final byte[] GREETING =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(ISO_8859_1);

  private static final int PATIENCE_MILLIS = 20_000;

  private final SSLContext memory;
  private final int port;

  /**
   * @param version of TLS
   * @param address of this machine
   */
  ReturningVisitor(Certificates own, String version, String address)
      throws GeneralSecurityException {
    memory = JdkContexts.of(own, version);
    port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
  }

  boolean isLetIn() {
    try (SSLSocket socket = (SSLSocket) memory.getSocketFactory().createSocket("127.0.0.1", port)) {
      socket.setSoTimeout(PATIENCE_MILLIS);
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      socket.getOutputStream().write(GREETING);
      return socket.getInputStream().read() >= 0;
    } catch (IOException _) {
      return false;
    }
  }
}

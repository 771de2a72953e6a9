package dev.trivet.peer.tls;

import java.security.GeneralSecurityException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** The JDK's own TLS contexts, for clients that use plain sockets. */
public final class JdkContexts {
  private JdkContexts() {}

  public static SSLContext of(Certificates own, String version) throws GeneralSecurityException {
    TlsKeyMaterial material = own.current();
    SSLContext context = SSLContext.getInstance(version);
    context.init(
        new KeyManager[] {new SingleKey(material)}, new TrustManager[] {material.trust()}, null);
    return context;
  }
}

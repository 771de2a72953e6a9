package dev.trivet.peer.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;

/**
 * Uses a new TLS context for each version of the certificates. A client that resumes a session does
 * not present its certificate again, so one whose CA is no longer trusted would be accepted as long
 * as it reconnects in time. A new context has no cached sessions, which forces a full handshake.
 */
final class LiveContext extends SslContext {
  private final Certificates certificates;
  private final Function<TlsKeyMaterial, SslContext> contexts;
  private volatile Made made;

  private record Made(TlsKeyMaterial material, SslContext context) {}

  LiveContext(Certificates certificates, Function<TlsKeyMaterial, SslContext> contexts) {
    this.certificates = certificates;
    this.contexts = contexts;
    TlsKeyMaterial first = certificates.current();
    this.made = new Made(first, contexts.apply(first));
  }

  @SuppressWarnings("ReferenceEquality") // Each version of the files is one object.
  private SslContext now() {
    TlsKeyMaterial material = certificates.current();
    Made known = made;
    if (known.material != material) {
      known = new Made(material, contexts.apply(material));
      made = known;
    }
    return known.context;
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return now().newEngine(allocator);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    return now().newEngine(allocator, host, port);
  }

  @Override
  public SSLSessionContext sessionContext() {
    return now().sessionContext();
  }

  @Override
  public boolean isClient() {
    return made.context.isClient();
  }

  @Override
  public List<String> cipherSuites() {
    return made.context.cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // There is no other form of the method to override.
  public ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return made.context.applicationProtocolNegotiator();
  }
}

package dev.trivet.peer.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;

/**
 * Uses a new TLS context for each generation of certificates. A client that resumes a session does
 * not present its certificate again, so one whose CA is no longer trusted would be accepted as long
 * as it reconnects in time. A new context has no cached sessions, which forces a full handshake.
 */
final class LiveContext extends SslContext {
  private final Certificates certificates;
  private final Supplier<SslContext> contexts;
  private volatile Made made;

  private record Made(long generation, SslContext context) {}

  LiveContext(Certificates certificates, Supplier<SslContext> contexts) {
    this.certificates = certificates;
    this.contexts = contexts;
    this.made = new Made(certificates.current().number(), contexts.get());
  }

  private SslContext now() {
    long generation = certificates.current().number();
    Made known = made;
    if (known.generation < generation) {
      known = new Made(generation, contexts.get());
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

package dev.trivet.client.internal.tls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.TrivetException;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;

/**
 * A TLS context that reads its files again at a handshake, at most once a second. While they are
 * missing, invalid or partly replaced, the previous certificates stay in use. Thread-safe.
 */
public final class ReloadingContext extends SslContext {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final CertificateFiles files;

  @GuardedBy("this") private ClientCertificates lastRead;

  @GuardedBy("this") private long readNanos = System.nanoTime();

  @GuardedBy("this") private SslContext context;

  public ReloadingContext(ClientCertificates first, CertificateFiles files) {
    this.files = files;
    this.lastRead = first;
    this.context = first.newContext();
  }

  /** The last valid content of the files. */
  public synchronized ClientCertificates certificates() {
    return lastRead;
  }

  /** Uses other certificates for new connections, until the files change. */
  public synchronized void use(ClientCertificates certificates) {
    context = certificates.newContext();
  }

  private synchronized SslContext current() {
    long now = System.nanoTime();
    if (now - readNanos >= INTERVAL_NANOS) {
      readNanos = now;
      try {
        ClientCertificates found = files.read(lastRead);
        if (!found.equals(lastRead)) {
          use(found);
          lastRead = found;
        }
      } catch (TrivetException _) {
        // A later handshake reads them again.
      }
    }
    return context;
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return current().newEngine(allocator);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    return current().newEngine(allocator, host, port);
  }

  @Override
  public synchronized SSLSessionContext sessionContext() {
    return context.sessionContext();
  }

  @Override
  public boolean isClient() {
    return true;
  }

  @Override
  public synchronized List<String> cipherSuites() {
    return context.cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // There is no other form of the method to override.
  public synchronized ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return context.applicationProtocolNegotiator();
  }
}

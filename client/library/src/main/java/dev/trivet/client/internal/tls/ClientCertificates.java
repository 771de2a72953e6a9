package dev.trivet.client.internal.tls;

import dev.trivet.errors.ErrorCode;
import dev.trivet.pem.PemFiles;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The content of a client's TLS files.
 *
 * @param authorities empty for Java's default CAs
 * @param chain the client's own certificate first; empty if it has none
 * @param key null if there is no chain
 */
public record ClientCertificates(
    List<X509Certificate> authorities, List<X509Certificate> chain, @Nullable PrivateKey key) {
  public static final ClientCertificates NONE = new ClientCertificates(List.of(), List.of(), null);

  public ClientCertificates {
    authorities = List.copyOf(authorities);
    chain = List.copyOf(chain);
  }

  /** Replaces the CAs with those of a file. Throws as {@link PemFiles} does. */
  public ClientCertificates withAuthorities(Path file) {
    return new ClientCertificates(PemFiles.certificates(file), chain, key);
  }

  /** Replaces the certificate and key, which must be a pair. Throws as {@link PemFiles} does. */
  public ClientCertificates withIdentity(Path certificateFile, Path keyFile) {
    List<X509Certificate> newChain = PemFiles.certificates(certificateFile);
    PrivateKey newKey = PemFiles.key(keyFile);
    if (!newChain.equals(chain) || !newKey.equals(key)) {
      PemFiles.requirePair(certificateFile, newChain.getFirst(), keyFile, newKey);
    }
    return new ClientCertificates(authorities, newChain, newKey);
  }

  /**
   * Creates a context, which has no cached TLS sessions.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the certificates are unusable
   */
  public SslContext newContext() {
    SslContextBuilder builder =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
    if (key != null) {
      builder.keyManager(key, chain);
    }
    try {
      return builder.trustManager(NamingTrustManager.of(authorities)).build();
    } catch (GeneralSecurityException | IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the certificates are not usable for TLS: " + e.getMessage(), e);
    }
  }

  /** Omits the key, because this may be logged. */
  @Override
  public String toString() {
    return "client certificates";
  }
}

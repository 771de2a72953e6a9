package dev.trivet.cli.options;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for the CA and the client certificate. Any of them turns TLS on. */
final class TlsOptions {
  @Option(
      names = "--cacert",
      paramLabel = "FILE",
      description = "Use TLS, and trust these CAs (PEM).")
  private @Nullable Path authority;

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      description = "Client certificate (PEM), for nodes that require one.")
  private @Nullable Path certificate;

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "Private key for --cert (PEM, PKCS#8).")
  private @Nullable Path key;

  /**
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if an option requires another that
   *     is missing, or a file is invalid
   */
  void apply(TrivetClient.Builder client) {
    client.reloadCertificates();
    Path shown = certificate;
    Path own = key;
    if (shown != null && own != null) {
      client.certificate(shown, own);
    } else if (shown != null || own != null) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a client certificate needs both --cert and --key");
    }
    if (authority != null) {
      client.trust(authority);
    }
  }

  @Nullable Path authority() {
    return authority;
  }
}

package dev.trivet.launch;

import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.errors.ErrorCode;
import dev.trivet.node.NodeTls;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import java.nio.file.Path;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Where the certificates of a node's ports are. The files are read again when they change. */
final class TlsOptions implements CommandScoped {
  @Option(
      names = "--cert",
      paramLabel = "FILE",
      description = "Certificate (PEM) for the client port, which then requires TLS.")
  private @Nullable Path certificate;

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "Private key for --cert (PEM, PKCS#8).")
  private @Nullable Path key;

  @Option(
      names = "--client-ca",
      paramLabel = "FILE",
      description = "Require client certificates signed by one of these CAs (PEM).")
  private @Nullable Path clientAuthority;

  @Option(
      names = "--peer-cert",
      paramLabel = "FILE",
      description = "Certificate (PEM) for the Raft and peer ports, which then require mutual TLS.")
  private @Nullable Path peerCertificate;

  @Option(
      names = "--peer-key",
      paramLabel = "FILE",
      description = "Private key for --peer-cert (PEM, PKCS#8).")
  private @Nullable Path peerKey;

  @Option(
      names = "--peer-ca",
      paramLabel = "FILE",
      description = "CAs (PEM) that sign the nodes' certificates.")
  private @Nullable Path peerAuthority;

  /**
   * Reads all files.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT, naming the option or file, if an
   *     option that another needs is missing or a file is invalid
   */
  NodeTls read() {
    return new NodeTls(client(), peer());
  }

  private @Nullable Certificates client() {
    if (certificate == null && key == null && clientAuthority == null) {
      return null;
    }
    if (certificate == null || key == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "TLS on the client port needs both --cert and --key");
    }
    return Certificates.read(
        new TlsFiles(certificate, key, clientAuthority), InstantSource.system());
  }

  private @Nullable Certificates peer() {
    if (peerCertificate == null && peerKey == null && peerAuthority == null) {
      return null;
    }
    if (peerCertificate == null || peerKey == null || peerAuthority == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "TLS between nodes needs all of --peer-cert, --peer-key and --peer-ca");
    }
    return Certificates.read(
        new TlsFiles(peerCertificate, peerKey, peerAuthority), InstantSource.system());
  }
}

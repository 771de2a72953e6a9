package dev.trivet.backup.sftp;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.List;
import org.apache.sshd.client.config.hosts.KnownHostEntry;
import org.apache.sshd.common.config.keys.KeyUtils;
import org.apache.sshd.common.config.keys.OpenSshCertificate;
import org.apache.sshd.common.config.keys.PublicKeyEntryResolver;
import org.apache.sshd.common.signature.BuiltinSignatures;
import org.apache.sshd.common.signature.Signature;

/** The keys and certificate authorities that a known_hosts file lists for one server. */
final class KnownHostKeys {
  private final SftpLocation server;
  private final List<PublicKey> trusted = new ArrayList<>();
  private final List<PublicKey> authorities = new ArrayList<>();
  private final List<PublicKey> revoked = new ArrayList<>();

  KnownHostKeys(SftpLocation server, String file) {
    this.server = server;
    file.lines().forEach(line -> add(line, server.port()));
    // As in ssh, the lines without a port count for a port that has none of its own.
    if (trusted.isEmpty() && authorities.isEmpty()) {
      file.lines().forEach(line -> add(line, SftpLocation.DEFAULT_PORT));
    }
  }

  private void add(String line, int port) {
    try {
      KnownHostEntry entry = KnownHostEntry.parseKnownHostEntry(line);
      if (entry == null) {
        return;
      }
      PublicKey key = entry.getKeyEntry().resolvePublicKey(null, PublicKeyEntryResolver.FAILING);
      boolean isForServer = entry.isHostMatch(server.host(), port);
      if ("revoked".equals(entry.getMarker())) {
        revoked.add(key);
      } else if (isForServer && "cert-authority".equals(entry.getMarker())) {
        authorities.add(key);
      } else if (isForServer && entry.getMarker() == null) {
        trusted.add(key);
      }
    } catch (IOException | GeneralSecurityException | RuntimeException _) {
      // As in ssh, a line that cannot be read vouches for no key, and leaves the others usable.
    }
  }

  /** A server has keys of several types, and must be asked for one that is listed. Lowest first. */
  int rankOf(String signatureAlgorithm) {
    if (KeyUtils.isCertificateAlgorithm(signatureAlgorithm)) {
      return authorities.isEmpty() ? 3 : 1;
    }
    String type = KeyUtils.getCanonicalKeyType(signatureAlgorithm);
    return trusted.stream().map(KeyUtils::getKeyType).anyMatch(type::equals) ? 0 : 2;
  }

  /** Why a key or certificate is not accepted; empty if it is. */
  String problemWith(PublicKey offered) {
    OpenSshCertificate certificate = offered instanceof OpenSshCertificate signed ? signed : null;
    PublicKey key = certificate == null ? offered : certificate.getCertPubKey();
    String subject =
        "the host key of %s (%s %s)"
            .formatted(server.host(), KeyUtils.getKeyType(key), KeyUtils.getFingerPrint(key));
    if (isIn(revoked, key) || (certificate != null && isIn(revoked, certificate.getCaPubKey()))) {
      return subject + " is revoked";
    }
    if (isIn(trusted, key) || (certificate != null && isValid(certificate))) {
      return "";
    }
    if (!trusted.isEmpty()) {
      return subject
          + " differs from the one in --repo-known-hosts: the server was reinstalled, or another machine has taken its address";
    }
    if (!authorities.isEmpty()) {
      return subject
          + " has no certificate that is valid now, names this host, and comes from an authority in --repo-known-hosts";
    }
    return "%s is not known; if your provider publishes this fingerprint, add the output of 'ssh-keyscan -p %d %s' to the file of --repo-known-hosts"
        .formatted(subject, server.port(), server.host());
  }

  /** The library checks a certificate only in some of its key exchanges. */
  private boolean isValid(OpenSshCertificate certificate) {
    BuiltinSignatures algorithm =
        BuiltinSignatures.fromFactoryName(certificate.getSignatureAlgorithm());
    if (algorithm == null
        || !isIn(authorities, certificate.getCaPubKey())
        || certificate.getType() != OpenSshCertificate.Type.HOST
        || !certificate.getCriticalOptions().isEmpty()
        || !OpenSshCertificate.isValidNow(certificate)
        || certificate.getPrincipals().stream().noneMatch(server.host()::equalsIgnoreCase)) {
      return false;
    }
    try {
      Signature signature = algorithm.create();
      signature.initVerifier(null, certificate.getCaPubKey());
      signature.update(null, certificate.getMessage());
      return signature.verify(null, certificate.getSignature());
    } catch (Exception _) {
      // The library declares no narrower type.
      return false;
    }
  }

  private static boolean isIn(List<PublicKey> keys, PublicKey key) {
    return KeyUtils.findMatchingKey(key, keys) != null;
  }
}

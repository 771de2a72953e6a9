package dev.trivet.backup.internal.sftp;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.List;
import org.apache.sshd.client.config.hosts.KnownHostEntry;
import org.apache.sshd.common.config.keys.KeyUtils;
import org.apache.sshd.common.config.keys.PublicKeyEntryResolver;

/** The keys that a known_hosts file lists for one server. Certificate authorities are ignored. */
final class KnownHostKeys {
  private final SftpLocation server;
  private final List<PublicKey> trusted = new ArrayList<>();
  private final List<PublicKey> revoked = new ArrayList<>();

  KnownHostKeys(SftpLocation server, String file) {
    this.server = server;
    file.lines().forEach(this::add);
  }

  private void add(String line) {
    try {
      KnownHostEntry entry = KnownHostEntry.parseKnownHostEntry(line);
      if (entry == null) {
        return;
      }
      boolean isRevoked = "revoked".equals(entry.getMarker());
      if (isRevoked
          || (entry.getMarker() == null && entry.isHostMatch(server.host(), server.port()))) {
        (isRevoked ? revoked : trusted)
            .add(entry.getKeyEntry().resolvePublicKey(null, PublicKeyEntryResolver.FAILING));
      }
    } catch (IOException | GeneralSecurityException | RuntimeException _) {
      // As in ssh, a line that cannot be read vouches for no key, and leaves the others usable.
    }
  }

  /** A server has keys of several types, and must be asked for one that is listed. */
  boolean hasKeyFor(String signatureAlgorithm) {
    return trusted.stream()
        .map(KeyUtils::getKeyType)
        .anyMatch(KeyUtils.getCanonicalKeyType(signatureAlgorithm)::equals);
  }

  /** Why the key is not accepted; empty if it is. */
  String problemWith(PublicKey key) {
    String subject =
        "the host key of %s (%s %s)"
            .formatted(server.host(), KeyUtils.getKeyType(key), KeyUtils.getFingerPrint(key));
    if (KeyUtils.findMatchingKey(key, revoked) != null) {
      return subject + " is revoked";
    }
    if (trusted.isEmpty()) {
      return "%s is not known; if your provider publishes this fingerprint, add the output of 'ssh-keyscan -p %d %s' to the file of --repo-known-hosts"
          .formatted(subject, server.port(), server.host());
    }
    return KeyUtils.findMatchingKey(key, trusted) != null
        ? ""
        : subject
            + " differs from the one in --repo-known-hosts: the server was reinstalled, or another machine has taken its address";
  }
}

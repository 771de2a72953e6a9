package dev.trivet.backup.sftp;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.sshd.common.NamedResource;
import org.apache.sshd.common.config.keys.KeyUtils;
import org.apache.sshd.common.config.keys.OpenSshCertificate;
import org.apache.sshd.common.config.keys.PublicKeyEntry;
import org.apache.sshd.common.config.keys.PublicKeyEntryResolver;
import org.apache.sshd.common.util.security.SecurityUtils;

/**
 * What is offered to a server at login.
 *
 * @param keys in the order in which to try them
 * @param password the account's; empty for none. A key's passphrase is never sent.
 */
record SshIdentity(List<KeyPair> keys, String password) {
  private static final Pattern CERTIFICATE = Pattern.compile("(?m)^\\S+-cert-v01@openssh\\.com .*");

  /** Throws INVALID_ARGUMENT if the key or its certificate cannot be read. */
  static SshIdentity of(SshCredentials credentials) {
    if (credentials.privateKey().isEmpty()) {
      return new SshIdentity(List.of(), credentials.password());
    }
    AtomicBoolean isEncrypted = new AtomicBoolean();
    Matcher certificate = CERTIFICATE.matcher(credentials.privateKey());
    KeyPair key = keyOf(certificate.replaceAll(""), credentials.password(), isEncrypted);
    List<KeyPair> keys = new ArrayList<>();
    if (certificate.reset().find()) {
      keys.add(new KeyPair(certificateOf(certificate.group(), key), key.getPrivate()));
    }
    keys.add(key);
    return new SshIdentity(List.copyOf(keys), isEncrypted.get() ? "" : credentials.password());
  }

  private static KeyPair keyOf(String text, String passphrase, AtomicBoolean isEncrypted) {
    String problem =
        "--repo-ssh-key is not a private key, or needs its passphrase in --repo-ssh-password-file";
    try {
      Iterable<KeyPair> keys =
          SecurityUtils.loadKeyPairIdentities(
              null,
              NamedResource.ofName("the key"),
              new ByteArrayInputStream(text.getBytes(UTF_8)),
              (_, _, _) -> {
                isEncrypted.set(true);
                return passphrase;
              });
      if (keys != null && keys.iterator().hasNext()) {
        return keys.iterator().next();
      }
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(problem, e);
    }
    throw ErrorCode.INVALID_ARGUMENT.exception(problem);
  }

  private static PublicKey certificateOf(String line, KeyPair key) {
    String problem = "the certificate of --repo-ssh-key is damaged, or belongs to another key";
    try {
      if (PublicKeyEntry.parsePublicKeyEntry(line)
                  .resolvePublicKey(null, null, PublicKeyEntryResolver.FAILING)
              instanceof OpenSshCertificate certificate
          && KeyUtils.compareKeys(certificate.getCertPubKey(), key.getPublic())) {
        return certificate;
      }
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(problem, e);
    }
    throw ErrorCode.INVALID_ARGUMENT.exception(problem);
  }

  boolean hasExpiredCertificate() {
    return keys.stream()
        .anyMatch(key ->
            key.getPublic() instanceof OpenSshCertificate certificate
                && !OpenSshCertificate.isValidNow(certificate));
  }

  @Override
  public String toString() {
    return "SSH identity";
  }
}

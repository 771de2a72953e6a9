package dev.trivet.backup.repository;

import com.google.protobuf.ByteString;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.RepositoryConfig;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.LinkedHashSet;
import java.util.List;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** The keys that are derived from a key file and a repository's salt. Thread-safe. */
final class RepositoryKey {
  private static final int ITERATIONS = 210_000;
  private static final int MAX_ITERATIONS = 100 * ITERATIONS;

  private final SecretKey encryption;
  private final byte[] naming;
  private final RepositoryConfig config;

  private RepositoryKey(String passphrase, ByteString salt, int iterations) {
    try {
      PBEKeySpec spec =
          new PBEKeySpec(passphrase.toCharArray(), salt.toByteArray(), iterations, 256);
      byte[] master =
          SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512").generateSecret(spec).getEncoded();

      this.encryption = new SecretKeySpec(Digests.hmac(master, "encryption"), "AES");
      this.naming = Digests.hmac(master, "naming");
      this.config =
          RepositoryConfig.newBuilder()
              .setSalt(salt)
              .setIterations(iterations)
              .setKeyCheck(ByteString.copyFrom(Digests.hmac(master, "check")))
              .build();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has PBKDF2", e);
    }
  }

  /** The key of a new repository. */
  static RepositoryKey withNewSalt(String passphrase) {
    byte[] salt = new byte[32];
    new SecureRandom().nextBytes(salt);
    return new RepositoryKey(passphrase, ByteString.copyFrom(salt), ITERATIONS);
  }

  /** The configuration of a repository that has this key. */
  RepositoryConfig config() {
    return config;
  }

  /**
   * Null if the repository is not encrypted.
   *
   * @throws dev.trivet.errors.TrivetException REPOSITORY_KEY if the passphrase is wrong, missing,
   *     or given for a repository that is not encrypted
   */
  static @Nullable RepositoryKey of(RepositoryConfig config, @Nullable String passphrase) {
    boolean isEncrypted = !config.getSalt().isEmpty();
    if (passphrase == null) {
      if (isEncrypted) {
        throw ErrorCode.REPOSITORY_KEY.exception(
            "the repository is encrypted, and no key was given");
      }
      return null;
    }
    if (!isEncrypted) {
      throw ErrorCode.REPOSITORY_KEY.exception(
          "the repository was created without a key: omit --repo-key-file, or use a new repository");
    }
    if (config.getIterations() < 1 || config.getIterations() > MAX_ITERATIONS) {
      throw Envelope.damaged("config", "has an invalid iteration count");
    }
    // An editor or Git may have converted the line ends since the repository was created.
    String unix = passphrase.replace("\r\n", "\n");
    for (String form : new LinkedHashSet<>(List.of(passphrase, unix, unix.replace("\n", "\r\n")))) {
      RepositoryKey key = new RepositoryKey(form, config.getSalt(), config.getIterations());
      if (key.config.getKeyCheck().equals(config.getKeyCheck())) {
        return key;
      }
    }
    throw ErrorCode.REPOSITORY_KEY.exception("wrong key: the repository was created with another");
  }

  SecretKey encryption() {
    return encryption;
  }

  /** A keyed hash, so that a file's name does not confirm a guess of its content. */
  byte[] hash(byte[] content) {
    return Digests.hmac(naming, content);
  }
}

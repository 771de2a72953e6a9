package dev.trivet.backup.repository;

import com.google.protobuf.ByteString;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.RepositoryConfig;
import dev.trivet.proto.backup.WrappedKey;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.LinkedHashSet;
import java.util.List;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** The keys that are derived from a key file and a repository's salt. Thread-safe. */
final class RepositoryKey {
  private static final int ITERATIONS = 210_000;
  private static final int MAX_ITERATIONS = 100 * ITERATIONS;
  private static final int MAX_WRAPPED_KEYS = 2;

  private final byte[] master;
  private final SecretKey encryption;
  private final byte[] naming;
  private final RepositoryConfig config;

  private RepositoryKey(byte[] master, RepositoryConfig.Builder config) {
    this.master = master;
    this.encryption = new SecretKeySpec(Digests.hmac(master, "encryption"), "AES");
    this.naming = Digests.hmac(master, "naming");
    this.config = config.setKeyCheck(ByteString.copyFrom(Digests.hmac(master, "check"))).build();
  }

  private static byte[] derive(String passphrase, ByteString salt, int iterations) {
    try {
      PBEKeySpec spec =
          new PBEKeySpec(passphrase.toCharArray(), salt.toByteArray(), iterations, 256);
      return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512").generateSecret(spec).getEncoded();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has PBKDF2", e);
    }
  }

  private static ByteString newSalt() {
    byte[] random = new byte[32];
    new SecureRandom().nextBytes(random);
    return ByteString.copyFrom(random);
  }

  /** The key of a new repository. */
  static RepositoryKey withNewSalt(String passphrase) {
    ByteString salt = newSalt();
    return new RepositoryKey(
        derive(passphrase, salt, ITERATIONS),
        RepositoryConfig.newBuilder().setSalt(salt).setIterations(ITERATIONS));
  }

  /** The configuration of a repository that has this key. */
  RepositoryConfig config() {
    return config;
  }

  /** A configuration with which exactly these passphrases give this key. It has no earlier salt. */
  RepositoryConfig configFor(List<String> passphrases) {
    RepositoryConfig.Builder changed =
        RepositoryConfig.newBuilder()
            .setSalt(newSalt())
            .setIterations(ITERATIONS)
            .setKeyCheck(config.getKeyCheck());
    for (String passphrase : passphrases) {
      ByteString salt = newSalt();
      try {
        byte[] wrapped =
            wrapping(Cipher.ENCRYPT_MODE, passphrase, salt, ITERATIONS).doFinal(master);
        changed.addWrappedKeysBuilder().setSalt(salt).setMaster(ByteString.copyFrom(wrapped));
      } catch (IllegalBlockSizeException | BadPaddingException e) {
        throw new IllegalStateException("a master key has whole blocks", e);
      }
    }
    return changed.build();
  }

  private static Cipher wrapping(int mode, String passphrase, ByteString salt, int iterations) {
    try {
      Cipher cipher = Cipher.getInstance("AES/KW/NoPadding");
      cipher.init(mode, new SecretKeySpec(derive(passphrase, salt, iterations), "AES"));
      return cipher;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has AES key wrapping", e);
    }
  }

  /** Null if the passphrase gives no master key; one that it gives may still be wrong. */
  private static byte @Nullable [] masterOf(RepositoryConfig config, String passphrase) {
    if (config.getWrappedKeysCount() == 0) {
      return derive(passphrase, config.getSalt(), config.getIterations());
    }
    for (WrappedKey key : config.getWrappedKeysList()) {
      try {
        return wrapping(Cipher.DECRYPT_MODE, passphrase, key.getSalt(), config.getIterations())
            .doFinal(key.getMaster().toByteArray());
      } catch (IllegalBlockSizeException | BadPaddingException _) {
        // It belongs to another passphrase.
      }
    }
    return null;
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
    if (config.getWrappedKeysCount() > MAX_WRAPPED_KEYS
        || config.getWrappedKeysList().stream().anyMatch(key -> key.getSalt().isEmpty())) {
      throw Envelope.damaged("config", "has invalid keys");
    }
    // An editor or Git may have converted the line ends since the repository was created.
    String unix = passphrase.replace("\r\n", "\n");
    for (String form : new LinkedHashSet<>(List.of(passphrase, unix, unix.replace("\n", "\r\n")))) {
      byte[] master = masterOf(config, form);
      RepositoryKey key = master == null ? null : new RepositoryKey(master, config.toBuilder());
      if (key != null && key.config.getKeyCheck().equals(config.getKeyCheck())) {
        return key;
      }
    }
    throw ErrorCode.REPOSITORY_KEY.exception(
        config.getWrappedKeysCount() == 0
            ? "wrong key: the repository was created with another"
            : "wrong key: the repository's key has been changed, and this is not the present one");
  }

  SecretKey encryption() {
    return encryption;
  }

  /** A keyed hash, so that a file's name does not confirm a guess of its content. */
  byte[] hash(byte[] content) {
    return Digests.hmac(naming, content);
  }
}

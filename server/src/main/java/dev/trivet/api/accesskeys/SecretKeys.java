package dev.trivet.api.accesskeys;

import com.google.protobuf.ByteString;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.state.auth.AccessKeyTable;
import dev.trivet.store.Rows;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.HexFormat;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Derives the secret key of an access key from its record and the nodes' secret file. Verifying a
 * signature needs the secret key itself, so a hash cannot be stored as for a password; this way
 * neither the log nor the store holds it. Thread-safe.
 *
 * <p>A key that was created without a secret file depends on its random salt alone, and keeps
 * working when the nodes get a file.
 *
 * <p>The secret key of an imported key cannot be derived. The derived value encrypts it instead.
 */
public final class SecretKeys {
  private static final String PURPOSE = "trivet access keys 1";
  private static final String ID_PREFIX = "TK";
  private static final String ID_ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  private static final int ID_CHARS = 20;
  private static final int SALT_BYTES = 32;
  private static final int FINGERPRINT_BYTES = 8;
  private static final int SECRET_KEY_BYTES = 20;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;

  private final byte[] masterKey;
  private final byte[] unprotectedKey = ClusterSecret.NONE.deriveKey(PURPOSE);
  private final ByteString fingerprint;
  private final SecureRandom random;

  public SecretKeys(ClusterSecret secret, SecureRandom random) {
    this.masterKey = secret.deriveKey(PURPOSE);
    this.fingerprint =
        secret.isNone()
            ? ByteString.EMPTY
            : ByteString.copyFrom(secret.deriveKey(PURPOSE + " fingerprint"), 0, FINGERPRINT_BYTES);
    this.random = random;
  }

  AccessKeyRecord newKey(CreateAccessKeyRequest settings) {
    StringBuilder id = new StringBuilder(ID_PREFIX);
    while (id.length() < ID_CHARS) {
      id.append(ID_ALPHABET.charAt(random.nextInt(ID_ALPHABET.length())));
    }
    byte[] salt = new byte[SALT_BYTES];
    random.nextBytes(salt);
    return AccessKeyRecord.newBuilder()
        .setId(id.toString())
        .setSettings(settings)
        .setSalt(ByteString.copyFrom(salt))
        .setFingerprint(fingerprint)
        .build();
  }

  AccessKeyRecord importedKey(CreateAccessKeyRequest settings, String id, String secretKey) {
    return encrypt(newKey(settings).toBuilder().setId(id).build(), secretKey);
  }

  static boolean isImported(AccessKeyRecord key) {
    return !key.getEncryptedSecret().isEmpty();
  }

  /** Makes an imported key independent of the secret file: the result reveals its secret key. */
  AccessKeyRecord portable(AccessKeyRecord key) {
    return isImported(key) && statusOf(key) == AccessKey.Status.PROTECTED
        ? encrypt(key.toBuilder().clearFingerprint().build(), secretKeyOf(key))
        : key;
  }

  /** Puts an unprotected imported key under this node's secret file, if it has one. */
  AccessKeyRecord protect(AccessKeyRecord key) {
    return isImported(key) && statusOf(key) == AccessKey.Status.UNPROTECTED
        ? encrypt(key.toBuilder().setFingerprint(fingerprint).build(), secretKeyOf(key))
        : key;
  }

  /** How many of the stored keys were created under another secret file. */
  public long countUnusable(Rows rows) {
    return AccessKeyTable.all(rows).stream()
        .filter(key -> statusOf(key) == AccessKey.Status.WRONG_SECRET)
        .count();
  }

  AccessKey.Status statusOf(AccessKeyRecord key) {
    if (key.getFingerprint().isEmpty()) {
      return AccessKey.Status.UNPROTECTED;
    }
    return key.getFingerprint().equals(fingerprint)
        ? AccessKey.Status.PROTECTED
        : AccessKey.Status.WRONG_SECRET;
  }

  /**
   * The imported secret key, or forty hexadecimal digits, which need no quoting in a shell, a URL
   * or a configuration file.
   *
   * @throws dev.trivet.errors.TrivetException ACCESS_KEY_NOT_FOUND if the key was created under
   *     another secret file
   */
  String secretKeyOf(AccessKeyRecord key) {
    return isImported(key)
        ? crypt(Cipher.DECRYPT_MODE, key, key.getEncryptedSecret()).toStringUtf8()
        : HexFormat.of().formatHex(derive(key), 0, SECRET_KEY_BYTES);
  }

  private AccessKeyRecord encrypt(AccessKeyRecord key, String secretKey) {
    return key.toBuilder()
        .setEncryptedSecret(crypt(Cipher.ENCRYPT_MODE, key, ByteString.copyFromUtf8(secretKey)))
        .build();
  }

  /** The nonce is fixed: each import has a random salt, so an AES key encrypts only one text. */
  private ByteString crypt(int mode, AccessKeyRecord key, ByteString input) {
    try {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      cipher.init(
          mode,
          new SecretKeySpec(derive(key), "AES"),
          new GCMParameterSpec(TAG_BITS, new byte[NONCE_BYTES]));
      return ByteString.copyFrom(cipher.doFinal(input.toByteArray()));
    } catch (GeneralSecurityException e) {
      throw ErrorCode.DATA_CORRUPT.exception(
          "the stored secret of access key " + key.getId() + " is damaged", e);
    }
  }

  private byte[] derive(AccessKeyRecord key) {
    AccessKey.Status status = statusOf(key);
    if (status == AccessKey.Status.WRONG_SECRET) {
      throw ErrorCode.ACCESS_KEY_NOT_FOUND.exception(
          "access key " + key.getId() + " was created under another secret file than this node's");
    }
    byte[] macKey = status == AccessKey.Status.PROTECTED ? masterKey : unprotectedKey;
    return Digests.hmac(macKey, key.getSalt().toByteArray(), key.getIdBytes().toByteArray());
  }
}

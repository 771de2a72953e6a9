package dev.trivet.api.webhooks;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.proto.webhooks.WebhookConfig;
import dev.trivet.proto.webhooks.WebhookTarget;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts URLs and tokens under the nodes' secret file before they reach the log. A webhook that
 * was set without such a file keeps working when the nodes get one. Thread-safe.
 */
final class TargetCipher {
  private static final String PURPOSE = "trivet webhooks 1";
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;

  private final ClusterSecret secret;
  private final SecureRandom random;

  TargetCipher(ClusterSecret secret, SecureRandom random) {
    this.secret = secret;
    this.random = random;
  }

  /** Validates a target, and returns a configuration that lacks only its settings. */
  WebhookConfig encrypt(WebhookTarget target) {
    String origin = ReceiverAddress.of(target).origin();
    byte[] plain =
        WebhookTarget.newBuilder()
            .setUrl(target.getUrl())
            .setToken(target.getToken())
            .build()
            .toByteArray();
    byte[] nonce = new byte[NONCE_BYTES];
    random.nextBytes(nonce);
    try {
      byte[] encrypted = cipher(Cipher.ENCRYPT_MODE, secret, nonce).doFinal(plain);
      return WebhookConfig.newBuilder()
          .setOrigin(origin)
          .setIsProtected(!secret.isNone())
          .setEncryptedTarget(ByteString.copyFrom(nonce).concat(ByteString.copyFrom(encrypted)))
          .build();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java runtime has AES-GCM", e);
    }
  }

  /** Null if there is no target, or if it was encrypted under another secret file. */
  @Nullable ReceiverAddress decrypt(WebhookConfig config) {
    WebhookTarget target = targetOf(config);
    return target == null ? null : ReceiverAddress.of(target);
  }

  /** Null in the same cases. */
  @Nullable WebhookTarget targetOf(WebhookConfig config) {
    ByteString stored = config.getEncryptedTarget();
    if (stored.size() < NONCE_BYTES) {
      return null;
    }
    try {
      Cipher cipher =
          cipher(
              Cipher.DECRYPT_MODE,
              config.getIsProtected() ? secret : ClusterSecret.NONE,
              stored.substring(0, NONCE_BYTES).toByteArray());
      return WebhookTarget.parseFrom(cipher.doFinal(stored.substring(NONCE_BYTES).toByteArray()));
    } catch (GeneralSecurityException | InvalidProtocolBufferException _) {
      return null;
    }
  }

  private static Cipher cipher(int mode, ClusterSecret secret, byte[] nonce)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        mode,
        new SecretKeySpec(secret.deriveKey(PURPOSE), "AES"),
        new GCMParameterSpec(TAG_BITS, nonce));
    return cipher;
  }
}

package dev.trivet.api.auth;

import dev.trivet.errors.ErrorCode;
import java.security.PrivateKey;
import java.security.PublicKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** A key that signs and verifies tokens with exactly one algorithm. Thread-safe. */
public sealed interface JwtKey {
  /** The header's {@code alg}. */
  String algorithm();

  /**
   * Takes up to some milliseconds.
   *
   * @throws dev.trivet.errors.TrivetException AUTH_VERIFY_ONLY without a private key
   */
  byte[] sign(byte[] text);

  /** Takes a tenth of a millisecond. */
  boolean isRight(byte[] text, byte[] signature);

  /** A shared secret. */
  record Secret(JwtMethod method, SecretKeySpec key) implements JwtKey {
    static Secret of(JwtMethod method, byte[] secret) {
      return new Secret(method, new SecretKeySpec(secret, "HMAC"));
    }

    @Override
    public String algorithm() {
      return method.name();
    }

    @Override
    public byte[] sign(byte[] text) {
      return method.sign(key, text);
    }

    /** Compares in constant time. */
    @Override
    public boolean isRight(byte[] text, byte[] signature) {
      return method.verify(key, text, signature);
    }

    /** Does not reveal the key. */
    @Override
    public String toString() {
      return algorithm();
    }
  }

  /**
   * A key pair.
   *
   * @param signing null if this node only verifies tokens
   */
  record Pair(JwtMethod method, @Nullable PrivateKey signing, PublicKey verifying)
      implements JwtKey {
    @Override
    public String algorithm() {
      return method.name();
    }

    @Override
    public byte[] sign(byte[] text) {
      if (signing == null) {
        throw ErrorCode.AUTH_VERIFY_ONLY.exception();
      }
      return method.sign(signing, text);
    }

    @Override
    public boolean isRight(byte[] text, byte[] signature) {
      return method.verify(verifying, text, signature);
    }

    /** Does not reveal the keys. */
    @Override
    public String toString() {
      return algorithm();
    }
  }
}

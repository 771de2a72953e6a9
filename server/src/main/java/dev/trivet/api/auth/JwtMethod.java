package dev.trivet.api.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.factories.DefaultJWSVerifierFactory;
import com.nimbusds.jose.util.Base64URL;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.interfaces.ECKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.EdECKey;
import java.security.interfaces.RSAKey;
import java.security.spec.NamedParameterSpec;
import org.jspecify.annotations.Nullable;

/**
 * How a token is signed. Nimbus JOSE implements the algorithms, except EdDSA: it would need Google
 * Tink for that, which the JDK makes unnecessary.
 *
 * <p>Source: RFC 7518, 3.1, and RFC 8037, 3.1: the constants' names are those of the header's
 * {@code alg}.
 */
enum JwtMethod {
  HS256(Family.SECRET, 256),
  HS384(Family.SECRET, 384),
  HS512(Family.SECRET, 512),
  RS256(Family.RSA, 256),
  RS384(Family.RSA, 384),
  RS512(Family.RSA, 512),
  PS256(Family.RSA, 256),
  PS384(Family.RSA, 384),
  PS512(Family.RSA, 512),
  ES256(Family.CURVE, 256),
  ES384(Family.CURVE, 384),
  ES512(Family.CURVE, 512),
  EdDSA(Family.EDWARDS, 512);

  private static final int MIN_RSA_BITS = 2048;

  private enum Family {
    SECRET,
    RSA,
    CURVE,
    EDWARDS
  }

  private final Family family;
  private final int digestBits;

  JwtMethod(Family family, int digestBits) {
    this.family = family;
    this.digestBits = digestBits;
  }

  /** Whether the algorithm uses a shared secret. */
  boolean isSecret() {
    return family == Family.SECRET;
  }

  /** The minimum length of a secret (RFC 7518, 3.2). */
  int minSecretBytes() {
    return digestBits / 8;
  }

  /** Signs with a secret or a private key that suits this algorithm. */
  byte[] sign(Key key, byte[] text) {
    try {
      return switch (family) {
        case SECRET -> new MACSigner(key.getEncoded()).sign(header(), text).decode();
        case RSA -> new RSASSASigner((PrivateKey) key).sign(header(), text).decode();
        case CURVE -> new ECDSASigner((ECPrivateKey) key).sign(header(), text).decode();
        case EDWARDS -> {
          Signature signer = Signature.getInstance("Ed25519");
          signer.initSign((PrivateKey) key);
          signer.update(text);
          yield signer.sign();
        }
      };
    } catch (GeneralSecurityException | JOSEException e) {
      throw new IllegalStateException("failed to sign with " + this, e);
    }
  }

  /** Verifies with a secret or a public key that suits this algorithm. */
  boolean verify(Key key, byte[] text, byte[] signature) {
    try {
      if (family == Family.EDWARDS) {
        Signature verifier = Signature.getInstance("Ed25519");
        verifier.initVerify((PublicKey) key);
        verifier.update(text);
        return verifier.verify(signature);
      }
      return new DefaultJWSVerifierFactory()
          .createJWSVerifier(header(), key)
          .verify(header(), text, Base64URL.encode(signature));
    } catch (SignatureException _) {
      // The signature is malformed or has the wrong length.
      return false;
    } catch (GeneralSecurityException | JOSEException e) {
      throw new IllegalStateException("failed to verify with " + this, e);
    }
  }

  private JWSHeader header() {
    return new JWSHeader(JWSAlgorithm.parse(name()));
  }

  /** Describes the required key if this one is unsuitable; otherwise null. */
  @Nullable String wants(Key key) {
    return switch (family) {
      case SECRET -> "a secret";
      case RSA ->
          key instanceof RSAKey rsa && rsa.getModulus().bitLength() >= MIN_RSA_BITS
              ? null
              : "an RSA key of %d bits or more".formatted(MIN_RSA_BITS);
      case CURVE ->
          key instanceof ECKey ec
                  && ec.getParams().getCurve().getField().getFieldSize() == fieldBits()
              ? null
              : "an EC key of the curve P-%d".formatted(fieldBits());
      case EDWARDS ->
          key instanceof EdECKey edwards
                  && edwards.getParams().getName().equals(NamedParameterSpec.ED25519.getName())
              ? null
              : "an Ed25519 key";
    };
  }

  private int fieldBits() {
    return digestBits == 512 ? 521 : digestBits;
  }
}

package dev.trivet.api.s3.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.common.Digests;
import java.security.MessageDigest;
import java.util.HexFormat;

/**
 * Verifies the signatures of a chunked body. Each covers the one before it, starting with the
 * request's, so chunks cannot be dropped or reordered. Confined to the thread that reads the body.
 */
final class SignatureChain {
  static final String EMPTY_SHA256 = Digests.sha256Hex(new byte[0]);

  private final byte[] signingKey;
  private final String context;
  private String previous;

  /**
   * @param context the timestamp and the credential scope, each followed by a newline
   */
  SignatureChain(byte[] signingKey, String context, String requestSignature) {
    this.signingKey = signingKey;
    this.context = context;
    this.previous = requestSignature;
  }

  void verifyChunk(byte[] sha256, String signature) {
    String hashes = EMPTY_SHA256 + "\n" + HexFormat.of().formatHex(sha256);
    verify("PAYLOAD", hashes, signature, "a chunk");
  }

  void verifyTrailers(byte[] canonicalTrailers, String signature) {
    verify("TRAILER", Digests.sha256Hex(canonicalTrailers), signature, "the trailers");
  }

  private void verify(String kind, String hashes, String signature, String what) {
    String text = SignatureClaim.ALGORITHM + "-" + kind + "\n" + context + previous + "\n" + hashes;
    if (!isSignatureOf(signature, signingKey, text)) {
      throw S3AuthException.wrongSignature(what);
    }
    previous = signature;
  }

  /** Whether {@code signature} is the hexadecimal HMAC of the text. Compares in constant time. */
  static boolean isSignatureOf(String signature, byte[] key, String text) {
    return MessageDigest.isEqual(
        HexFormat.of().formatHex(Digests.hmac(key, text)).getBytes(UTF_8),
        signature.getBytes(UTF_8));
  }
}
